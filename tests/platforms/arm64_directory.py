"""A directory that an emulated server for Arm wrote opens in this machine's server.

    arm64_directory.py SERVER_FOR_ARM

It holds all that stored_test.py writes, and what depends on the processor if the code is careless: floats, and bytes
beyond ASCII. A part is in the data file, and the rest is in the log.
"""
import subprocess
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "process"))
import stored_test  # noqa: E402
from lab import CARTWHEEL, Node  # noqa: E402

SERVER_FOR_ARM = Path(sys.argv[1]).resolve()
DATABASE = 2  # stored_test.py leaves it empty
# So many that each collection is stored in pages.
WORDS = [bytes([byte, 255 - byte]) * (1 + byte % 23) for byte in range(256)]
SOME = WORDS[::60]


def write_risky(client, part):
    """Returns the commands that read it."""
    run, reads = client.execute_command, []
    for size, words in ((b"small", SOME), (b"large", WORDS)):
        def key(kind):
            return b"\xff\x80 %s %s %s" % (part, size, kind)

        run("SET", key(b"string"), b"".join(words))
        run("RPUSH", key(b"list"), *words)
        run("SADD", key(b"set"), *words)
        run("PFADD", key(b"visitors"), *words)
        run("BF.MADD", key(b"filter"), *words)
        run("JSON.SET", key(b"document"), "$", '{"größe": 0.1, "€": -1e300}')
        for i, word in enumerate(words):
            run("HINCRBYFLOAT", key(b"hash"), word, i / 7)
            run("ZINCRBY", key(b"zset"), -0.1 * (i % 3), word)
            run("GEOADD", key(b"places"), i / 3 - 40, 60 - i / 7, word)
            run("XADD", key(b"stream"), "*", word, word)
            run("INCRBYFLOAT", key(b"float"), 0.1)
            run("DECRBY", key(b"counter"), i << 40)
            run("JSON.NUMINCRBY", key(b"document"), '$["größe"]', 0.1)
        reads += [
            ("MGET", key(b"string"), key(b"float"), key(b"counter"), key(b"visitors")),
            ("LRANGE", key(b"list"), 0, -1), ("SMISMEMBER", key(b"set"), *WORDS), ("HMGET", key(b"hash"), *WORDS),
            ("ZRANGE", key(b"zset"), 0, -1, "WITHSCORES"), ("GEOPOS", key(b"places"), *words),
            ("XRANGE", key(b"stream"), "-", "+"), ("JSON.GET", key(b"document")), ("PFCOUNT", key(b"visitors")),
            ("BF.MEXISTS", key(b"filter"), *WORDS),
            ("PFADD", key(b"visitors"), *words)]  # it changes nothing if the words have the same hashes
    return reads


def replies_of(node, commands):
    client = node.connect(db=DATABASE)
    return [client.execute_command(*command) for command in commands]


class Directory(stored_test.Release04):
    def test_it_opens(self):
        users = self.lab.directory / "users.acl"
        users.touch()
        program = self.lab.directory / "emulated"
        program.write_text(f'#!/bin/sh\nexec qemu-aarch64 "{SERVER_FOR_ARM}" "$@"\n')
        program.chmod(0o755)
        node = Node(self.lab, program, "cartwheel-server", ["--aclfile", users])

        stored_test.write_first(node)
        reads = write_risky(node.connect(db=DATABASE), b"first")
        node("ACL", "SAVE")
        node("SAVE")
        stored_test.write_later(node)
        fields_expire = time.monotonic() + 4
        reads += write_risky(node.connect(db=DATABASE), b"later")
        node("ACL", "SAVE")
        replies_on_arm = replies_of(node, reads)
        node.kill()
        time.sleep(max(0, fields_expire - time.monotonic()))

        subprocess.run([CARTWHEEL, "--check-data", node.directory], check=True)
        node.program = CARTWHEEL
        node.start()
        self.expect_everything(node)
        for command, here, there in zip(reads, replies_of(node, reads), replies_on_arm):
            self.assertEqual(here, there, command[:2])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], defaultTest="Directory.test_it_opens")
