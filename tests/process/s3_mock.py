"""A bucket on loopback, with Object Lock, short listings and a share of failures. It also hands out roles."""
import base64
import contextlib
import hashlib
import http.server
import json
import random
import re
import threading
import urllib.parse
from xml.sax.saxutils import escape

PAGE = 100


def xml(name, *children, **fields):
    inner = [f"<{key}>{escape(str(value))}</{key}>" for key, value in fields.items()]
    return f"<{name}>{''.join([*inner, *children])}</{name}>"


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def log_message(self, *_):
        pass

    def answer(self, status, body=b""):
        body = body.encode() if isinstance(body, str) else body
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def refuse(self, status, code, message=""):
        self.answer(status, xml("Error", Code=code, Message=message))

    def give_role(self, path, body):
        role = {"AccessKeyId": self.server.key_id, "SecretAccessKey": "made-up"}
        if path == "/role" and self.headers["Authorization"] == "token+of/pod":
            return self.answer(200, json.dumps({**role, "Token": "session"}))
        if urllib.parse.parse_qs(body.decode()).get("WebIdentityToken") == ["token+of/pod"]:
            result = xml("AssumeRoleWithWebIdentityResult", xml("Credentials", **role, SessionToken="session"))
            return self.answer(200, xml("AssumeRoleWithWebIdentityResponse", result))
        return self.refuse(403, "AccessDenied")

    def serve(self):
        bucket, url = self.server, urllib.parse.urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if bucket.dice.random() < bucket.failing:
            self.close_connection = bucket.dice.random() < 0.3
            return None if self.close_connection else self.refuse(bucket.dice.choice([429, 500, 503]), "SlowDown")
        if not url.path.startswith("/bucket/"):
            return self.give_role(url.path, body)
        key_id = re.search("Credential=([^/]*)", self.headers.get("Authorization", ""))
        if not key_id or key_id[1] != bucket.key_id:
            return self.refuse(400, "ExpiredToken", f"The key {key_id and key_id[1]} is no longer valid.")
        return self.serve_file(urllib.parse.unquote(url.path.removeprefix("/bucket/")), url.query, body)

    def serve_file(self, key, query, body):
        files = self.server.files
        if not key:
            query = dict(urllib.parse.parse_qsl(query))
            keys = sorted(k for k in list(files) if k.startswith(query["prefix"]) and k > query.get("start-after", ""))
            contents = [xml("Contents", Key=each) for each in keys[:PAGE]]
            return self.answer(200, xml("ListBucketResult", *contents, IsTruncated=str(len(keys) > PAGE).lower()))
        if self.command == "GET":
            return self.answer(200, files[key]) if key in files else self.refuse(404, "NoSuchKey")
        if self.command == "DELETE":
            files.pop(key, None)
            return self.answer(204)
        if self.headers["Content-MD5"] != base64.b64encode(hashlib.md5(body).digest()).decode():
            return self.refuse(400, "BadDigest")
        return self.answer(200) if files.setdefault(key, body) == body else self.refuse(403, "ObjectLocked")

    do_GET = do_PUT = do_POST = do_DELETE = serve


@contextlib.contextmanager
def bucket():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.files, server.key_id, server.failing, server.dice = {}, "first-id", 0, random.Random(1)
        server.url = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()
