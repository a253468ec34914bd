"""Reads the files of a data directory, to show in which form a key is stored. No command tells that.

The layouts are those of storage/lmdb_format.h, storage/log_format.h and cluster/record/store_key.h.
"""
import struct

# The formats of records, from cluster/record/container_codec.h.
SPLICED, ROOT_OF_DOCUMENT_OR_TRIM, DOCUMENT = 7, 8, 9
STORE_KEY_PREFIX_BYTES = 11
DATABASES = 16


def records_in_data_file(directory):
    """Returns the records and pages in the data file, by their store keys."""
    page_header, main_tree, root_in_tree, transaction, no_page = 16, 88, 40, 144, 2**64 - 1
    is_branch, is_overflow, is_tree = 1, 1, 2
    data = (directory / "data.mdb").read_bytes()

    def number(at, size=8):
        return int.from_bytes(data[at:at + size], "little")

    def entries(page):
        if page == no_page:
            return
        start = page * page_bytes
        for offset_at in range(start + page_header, start + number(start + 12, 2), 2):
            node = start + number(offset_at, 2)
            size, flags, key_bytes = struct.unpack_from("<IHH", data, node)
            value = node + 8 + key_bytes
            if number(start + 10, 2) & is_branch:
                yield from entries(number(node, 6))
            elif flags & is_tree:
                if data[node + 8:value] == b"data":
                    yield from entries(number(value + root_in_tree))
            else:
                at = number(value) * page_bytes + page_header if flags & is_overflow else value
                yield data[node + 8:value], data[at:at + size]

    page_bytes = number(40, 4)
    newest_meta = max(0, page_bytes, key=lambda meta: number(meta + transaction))
    return dict(entries(number(newest_meta + main_tree + root_in_tree)))


def splices_in_log(directory):
    """Yields the store key of each splice in the log."""
    header_bytes, deletion, splice = 32, 2, 5

    def varint():
        nonlocal at
        value = shift = 0
        while True:
            value, shift, at = value | (data[at] & 0x7f) << shift, shift + 7, at + 1
            if data[at - 1] < 0x80:
                return value

    for file in directory.glob("log-*"):
        data, at = file.read_bytes(), header_bytes
        while at + header_bytes < len(data):
            end = at + header_bytes + struct.unpack_from("<I", data, at + 24)[0]
            at += header_bytes
            while at < end <= len(data):
                kind, at = data[at] & 0x0f, at + 1
                key_bytes = varint()
                value_bytes = 0 if kind == deletion else varint()
                if kind == splice:
                    yield data[at:at + key_bytes]
                at += key_bytes + value_bytes
            at = end


class Forms:
    """What the directories of a cluster's nodes hold together."""

    def __init__(self, directories):
        self.records = [entry for directory in directories for entry in records_in_data_file(directory).items()]
        self.splices = [store_key for directory in directories for store_key in splices_in_log(directory)]

    def records_of(self, key):
        return [record for store_key, record in self.records
                if store_key[STORE_KEY_PREFIX_BYTES:] == key.encode() and store_key[2] < DATABASES]

    def formats_of(self, key):
        return {record[0] >> 4 for record in self.records_of(key)}

    def page_ranges_of(self, key):
        return [store_key[STORE_KEY_PREFIX_BYTES:-len(key)] for store_key, _ in self.records
                if store_key.endswith(key.encode()) and store_key[2] >= DATABASES]

    def has_splice_in_log(self, key):
        return any(store_key[STORE_KEY_PREFIX_BYTES:] == key.encode() for store_key in self.splices)
