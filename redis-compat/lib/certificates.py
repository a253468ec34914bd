"""Certificates for servers and clients on the loopback."""

import os
import subprocess


def make_certificates(directory: str) -> list[str]:
    """Writes NAME.crt and NAME.key for ca, node and client. Returns the options for a server."""
    signed = ["-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE",
              "-addext", "subjectAltName=IP:127.0.0.1,DNS:localhost"]
    signs = ["-addext", "keyUsage=critical,keyCertSign,cRLSign"]  # Python 3.13 trusts no authority without it
    for name, more in (("ca", signs), ("node", signed), ("client", signed)):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-noenc", "-subj", f"/CN={name}",
                        "-keyout", f"{name}.key", "-out", f"{name}.crt", *more],
                       cwd=directory, check=True, capture_output=True)
    return ["--tls-cert-file", os.path.join(directory, "node.crt"),
            "--tls-key-file", os.path.join(directory, "node.key"),
            "--tls-ca-cert-file", os.path.join(directory, "ca.crt")]
