"""`make backup-test`: backups under BullMQ and transfers, while nodes, disks and the S3 server are lost.

WEED names the program of SeaweedFS. It runs in a network namespace, on the ports that it has by default.
"""
import json
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import threading
import time
import unittest

import redis

from backups import Load, await_backup, restore, start, tool
from lab import ROOT, Lab, until
from moving_in import ask_all, fill

SECONDS_AFTER_FLUSH = float(os.environ.get("SECONDS_AFTER_FLUSH", 60))
BULLMQ = """
const {Queue, Worker} = require('bullmq'), connection = {host: '127.0.0.1', port: process.argv[1]};
const queue = new Queue('mail', {connection}).on('error', () => {});
new Worker('mail', async () => 'sent', {connection, concurrency: 8}).on('error', () => {});
(async () => { for (;;) await queue.add('job', {to: 'x'}).catch(() => {}); })();
"""


def check_jobs(node):
    """Each job that has got an id is in one list, and has its data."""
    ids = [job for name in ("wait", "active") for job in node("LRANGE", f"bull:mail:{name}", 0, -1)]
    ids += [job for name in ("completed", "failed", "delayed") for job in node("ZRANGE", f"bull:mail:{name}", 0, -1)]
    assert sorted(map(int, ids)) == list(range(1, int(node("GET", "bull:mail:id")) + 1)), "a job is not in one list"
    assert all(ask_all(node.client, (("HEXISTS", b"bull:mail:" + job, "data") for job in ids))), "a job lacks its data"


class RdbFiles(unittest.TestCase):
    def export_twenty(self, count):
        lab = self.enterContext(Lab())
        nodes = start(lab, count)
        fill(nodes[0], 20_000)
        if count > 1:  # the queue's coordinator comes last
            slot = nodes[0]("CLUSTER", "KEYSLOT", "bull:mail:id")
            port = next(row[2][1] for row in nodes[0]("CLUSTER", "SLOTS") if row[0] <= slot <= row[1])
            nodes.sort(key=lambda node: node.port == port)
        lab.spawn(["node", "-e", BULLMQ, nodes[0].port], lab.directory / "bullmq.log", cwd=ROOT / "redis-compat")
        until(lambda: nodes[0]("ZCARD", "bull:mail:completed"))
        load = self.enterContext(Load(nodes[:2]))
        for number in range(20):
            killer = threading.Timer(random.choice([0.01, 0.03, 0.1, 0.2]), nodes[-1].kill)
            if count > 1 and number % 4 == 1:
                killer.start()
            if count > 1 and number % 4 == 3:
                nodes[-1].start()
            began = time.time()
            loaded = lab.redis(file=nodes[number % max(count - 1, 1)].export())
            load.check(loaded, began, time.time())
            check_jobs(loaded)
            loaded.kill()
            if killer.ident:
                killer.join()

    def test_one_node(self):
        self.export_twenty(1)

    def test_three_nodes(self):
        self.export_twenty(3)

    def test_five_nodes(self):
        self.export_twenty(5)


class Directory(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())
        self.location = self.lab.directory / "backups"

    def go_away(self):
        self.location.rename(self.lab.directory / "away")
        self.location.touch()

    def come_back(self):
        self.location.unlink()
        (self.lab.directory / "away").rename(self.location)

    def test_a_flush_is_undone_that_came_while_the_location_was_away(self):
        nodes = start(self.lab, 3, "--backup", self.location)
        with Load(nodes[:2]) as load:
            await_backup(nodes[0])
            self.go_away()
            until(lambda: all(node.info("backup_failing") for node in nodes))
            sent = time.time()
            nodes[0]("FLUSHALL")
            done = time.time()
            self.come_back()
            time.sleep(SECONDS_AFTER_FLUSH)
            await_backup(nodes[0])
        self.assertEqual(load.errors, [])
        restore(nodes[1], "BEFORE-FLUSH", "COMMIT")
        load.check(nodes[2], sent, done)
        self.assertEqual(tool("--check-backup", self.location)[0], 0)

    def test_all_nodes_and_disks_are_lost(self):
        nodes = start(self.lab, 5, "--backup", self.location, "--backup-full-interval", 10)
        with Load(nodes[:2]) as before:
            await_backup(nodes[0])
            sent = time.time()
            nodes[0]("FLUSHALL")
            done = time.time()
        nodes[0]("EVAL", "for _, key in ipairs(redis.call('keys', '*')) do redis.call('del', key) end", 0)
        with Load(nodes[:2]) as after:
            time.sleep(15)
            lost = time.time()
            for node in nodes:
                node.kill()
                shutil.rmtree(node.directory)
        nodes = start(self.lab, 3, "--backup", self.location)
        restore(nodes[0], "LATEST", "COMMIT")
        after.check(nodes[1], lost - 10, time.time())
        restore(nodes[0], "BEFORE-FLUSH", "COMMIT", "FORCE")
        before.check(nodes[1], sent, done)


class Bucket(Directory):
    URL = "http://127.0.0.1:8333/bucket"

    def setUp(self):
        self.assertEqual([name for _, name in socket.if_nameindex()], ["lo"], "this needs a network namespace")
        self.lab = self.enterContext(Lab())
        self.location = self.URL + "/a b"
        keys = {"accessKey": "hidden-id", "secretKey": "hidden/secret"}
        identity = {"name": "test", "credentials": [keys], "actions": ["Admin", "Read", "Write", "List"]}
        (self.lab.directory / "s3.json").write_text(json.dumps({"identities": [identity]}))
        self.credentials = self.lab.directory / "credentials"
        self.credentials.write_text("[default]\naws_access_key_id = hidden-id\naws_secret_access_key = hidden/secret")
        os.environ.update(AWS_ACCESS_KEY_ID="", AWS_PROFILE="", AWS_SHARED_CREDENTIALS_FILE=str(self.credentials),
                          no_proxy="*")
        self.come_back()
        until(lambda: self.curl("PUT", "").returncode == 0)
        until(lambda: self.curl("PUT", "/ready", "-d", "yes").returncode == 0)

    def curl(self, method, path, *words, sent=None):
        signed = ["--aws-sigv4", "aws:amz:us-east-1:s3", "-u", "hidden-id:hidden/secret",
                  "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-H", "Content-Type: text/plain"]
        return subprocess.run(["curl", "-sf", "-X", method, *signed, *words, self.URL + path], input=sent,
                              capture_output=True, timeout=120)

    def go_away(self):
        self.server.kill()
        self.server.wait()

    def come_back(self):
        options = ["-dir=.", "-ip=127.0.0.1", "-master.telemetry=false", "-master.volumeSizeLimitMB=200",
                   "-volume.max=30", "-s3", "-s3.config=s3.json"]
        self.server = self.lab.spawn([os.environ["WEED"], "server", *options], self.lab.directory / "weed.log",
                                     cwd=self.lab.directory)

    def test_damage_wrong_credentials_and_a_server_that_hangs(self):
        [node] = start(self.lab, 1, "--backup", self.location)
        await_backup(node)
        folder = "/a%20b/" + restore(node, "LATEST").split("history is ")[1][:16] + "/full/"
        self.assertEqual(self.curl("PUT", folder + "0-[1-1100]", "-d", "more than one listing").returncode, 0)
        self.server.send_signal(signal.SIGSTOP)
        while not node.info("backup_failing"):
            node("SET", f"key:{random.randrange(50)}", os.urandom(1_000_000))
            self.assertLess(node.info("backup_waiting_bytes"), 40 << 20)
            time.sleep(0.05)
        self.server.send_signal(signal.SIGCONT)
        await_backup(node)
        node("DYN.BACKUP", "NOW")
        prefix = folder[1:].replace("/", "%2F")
        name = re.findall(r"/(\d+\.2)<", self.curl("GET", f"?list-type=2&prefix={prefix}01").stdout.decode())[-1]
        path = folder + name
        flipped = bytearray(self.curl("GET", path).stdout)
        flipped[1000] ^= 1
        for method, fault in ("PUT", "has a wrong checksum"), ("DELETE", "is missing"):
            self.curl(method, path, "--data-binary", "@-", sent=flipped if method == "PUT" else b"")
            self.assertIn(f"{name} {fault}", tool("--check-backup", self.location)[1])
            self.assertRaisesRegex(redis.ResponseError, f"{name} {fault}", restore, node, "LATEST", "COMMIT")
        self.credentials.write_text(self.credentials.read_text() + "-wrong")
        self.assertRaisesRegex(redis.ResponseError, "SignatureDoesNotMatch", node, "DYN.BACKUP", "NOW")
        self.assertNotIn("hidden", node.log.read_text())


if __name__ == "__main__":
    unittest.main()
