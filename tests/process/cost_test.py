"""What real servers write for a small change."""
import unittest

from lab import PATIENT, Lab, until


class Log(unittest.TestCase):
    def test_an_increment_does_not_log_the_other_counters_of_its_hash(self):
        nodes = self.enterContext(Lab()).cluster(3, *PATIENT)
        fields = [f"{i:03}" * 10 for i in range(100)]

        def count_each(times):
            for field in fields:
                nodes[0]("HINCRBY", "visits", field, 1)
            until(lambda: all(int(node("DYN.QUORUM", "R", 1, "HGET", "visits", fields[-1]) or 0) == times
                              for node in nodes))
            return [node.info("log_bytes") for node in nodes]

        nodes[0]("HSET", "visits", "name", "ann")
        *followers, coordinator = sorted((after - before) / len(fields)
                                         for before, after in zip(count_each(1), count_each(2)))
        self.assertLess(max(followers), len("".join(fields)) / 3)
        self.assertLess(coordinator, 2 * len("".join(fields)), "it logs the record once, as it was before")


if __name__ == "__main__":
    unittest.main()
