"""The variable CARTWHEEL_BACKUP of the compose file."""
import os

from engine import Failed
from load import Load
from nodes import wait_for


def undo_flush(nodes):
    """The backups stay on for the later steps."""
    os.environ["CARTWHEEL_BACKUP"] = "/backups"
    nodes.up()
    nodes.wait_equal(60)
    wait_for(lambda: "backup_last_time:0\r" not in nodes.ask(1, "INFO", "backup"), 120, "no backup is written")
    with Load(nodes, "backup") as load:
        pass
    nodes.ask(1, "FLUSHALL")
    if len(load.lost()) != len(load.acknowledged()):
        raise Failed("FLUSHALL has left keys")
    nodes.ask(2, "DYN.BACKUP", "RESTORE", "BEFORE-FLUSH", "COMMIT", timeout=120)
    if lost := load.lost():
        raise Failed(f"{len(lost)} acknowledged writes are not restored: {lost[:3]}")
    return f"FLUSHALL undone from the volume: {len(load.acknowledged())} writes are back"
