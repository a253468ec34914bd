"""Two network namespaces, and between them a link with a delay that can be cut or made thin.

A process of its own carries the packets between two TUN devices, so no module of the kernel is needed. Takes root.
"""
import collections
import fcntl
import multiprocessing
import os
import select
import struct
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "loss"))
from network import Namespace  # noqa: E402

TUNSETIFF, TUN_WITHOUT_HEADER = 0x400454CA, 0x1001
MOST_QUEUED_SECONDS = 0.2  # of a thin link; later packets are dropped, as by a router


def carry(devices, one_way, is_cut, bytes_a_second, carried):
    queues, free_at = [collections.deque(), collections.deque()], [0.0, 0.0]
    while True:
        due = min((queue[0][0] for queue in queues if queue), default=None)
        ready, _, _ = select.select(devices, [], [], None if due is None else max(due - time.monotonic(), 0))
        now = time.monotonic()
        for side in map(devices.index, ready):
            packet = os.read(devices[side], 65536)
            if is_cut.value or free_at[side] > now + MOST_QUEUED_SECONDS:
                continue
            rate = bytes_a_second.value
            free_at[side] = max(free_at[side], now) + (len(packet) / rate if rate else 0)
            queues[side].append((free_at[side] + one_way, packet))
            carried.value += len(packet)
        for side, queue in enumerate(queues):
            if is_cut.value:
                queue.clear()
            while queue and queue[0][0] <= now:
                os.write(devices[1 - side], queue.popleft()[1])


class LongLink:
    ADDRESSES = ("10.78.0.1", "10.78.0.2")

    def __init__(self, round_trip_seconds):
        self.sides = [Namespace(), Namespace()]
        self.devices = []
        for side, address in zip(self.sides, self.ADDRESSES):
            with side:
                self.devices.append(os.open("/dev/net/tun", os.O_RDWR))
            fcntl.ioctl(self.devices[-1], TUNSETIFF, struct.pack("16sH22x", b"far", TUN_WITHOUT_HEADER))
            side.ip(["link set lo up", f"addr add {address}/24 dev far", "link set far mtu 9000 txqueuelen 10000 up"])
        self.is_cut, self.bytes_a_second, self.carried = (multiprocessing.RawValue("q") for _ in range(3))
        self.carrier = multiprocessing.Process(target=carry, daemon=True, args=(
            self.devices, round_trip_seconds / 2, self.is_cut, self.bytes_a_second, self.carried))
        self.carrier.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.carrier.kill()
        self.carrier.join()
        for device, side in zip(self.devices, self.sides):
            os.close(device)
            side.close()
