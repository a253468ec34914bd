"""A client that does nothing by itself: it sends, reads and closes when a test says so."""
import os
import socket
import ssl
import struct

# More than 1 if sanitizers watch the server.
SLOWDOWN = int(os.environ.get("CARTWHEEL_SLOWDOWN", 1))
# Long enough for a loaded machine. A test that waits so long has found a connection that hangs.
PATIENCE_S = 30 * SLOWDOWN


def request(*words):
    words = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


def connect(port, certificates=None):
    """`certificates` is the directory of make_certificates, for a TLS port."""
    client = socket.create_connection(("127.0.0.1", port), PATIENCE_S)
    if certificates is None:
        return client
    context = ssl.create_default_context(cafile=certificates / "ca.crt")
    context.load_cert_chain(certificates / "client.crt", certificates / "client.key")
    return context.wrap_socket(client, server_hostname="localhost")


def reset(client):
    """Closes as the system does for a process that dies with unread replies."""
    client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    client.close()


def read(client, count):
    """Returns so many bytes, or fewer if the connection ends."""
    with client.makefile("rb") as replies:
        return replies.read(count)
