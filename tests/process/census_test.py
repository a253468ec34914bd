"""The census of costs (tests/bench/census.py) leaves no command out, and its cases run. Nothing is timed here."""
import sys
import unittest

from lab import PATIENT, ROOT, Lab

sys.path.insert(0, str(ROOT / "tests" / "bench"))
from census import Row, commands_without_case, forms_of, operations_of  # noqa: E402
from census_cases import SHAPES  # noqa: E402
from census_client import Client, Refused  # noqa: E402
from census_exceptions import EXCEPTIONS  # noqa: E402


class Cases(unittest.TestCase):
    def setUp(self):
        self.lab = self.enterContext(Lab())

    def client_of(self, nodes):
        client = Client(nodes[0].port, nodes)
        self.addCleanup(client.connection.close)
        self.addCleanup(client.bystander.close)
        return client

    def test_each_command_on_data_has_a_case(self):
        client = self.client_of([self.lab.cartwheel()])
        self.assertEqual(commands_without_case(client), [])
        without_streams = [shape for shape in SHAPES if shape.name != "stream"]
        self.assertLess({"XADD", "XINFO GROUPS"}, set(commands_without_case(client, without_streams)))

    def test_each_exception_has_a_case_and_a_reason_in_the_manual(self):
        manual = (ROOT / "docs" / "internals" / "costs.md").read_text()
        rows = [Row(f"{shape.name}: {case}", 3, form, 100_000)
                for shape in SHAPES for case in shape.cases for form in forms_of(case)]
        for kind in EXCEPTIONS:
            self.assertTrue(any(map(kind.has, rows)), kind.name)
            self.assertTrue(f"\n| {kind.name} | " in manual, kind.name)

    def test_an_exception_has_a_limit_of_its_own(self):
        def is_excused(case, items, ratio):
            row = Row(case, 1, False, items, ours_us=ratio, peer_us=1)
            return any(kind.excuses(row, {1: 3}) for kind in EXCEPTIONS)

        self.assertTrue(is_excused("list: DUMP k", 10_000, 15))
        self.assertFalse(is_excused("list: DUMP k", 100_000, 150))
        self.assertTrue(is_excused("string: WATCH k; UNWATCH", 100_000, 150))
        self.assertFalse(is_excused("string: WATCH k; UNWATCH", 10_000, 150))

    def test_no_case_gets_an_error_on_one_node_or_three(self):
        for client in self.client_of([self.lab.cartwheel()]), self.client_of(self.lab.cluster(3, *PATIENT)):
            for shape in SHAPES:
                client.fill(shape, 10)
                for operation in (operations_of(case, form)[0] for case in shape.cases for form in forms_of(case)):
                    with self.subTest(operation):
                        client.run("DEL d")
                        client.run(operation, times=2)
            self.assertRaisesRegex(Refused, "WRONGTYPE", client.run, "MULTI; PING; GET k; EXEC")


if __name__ == "__main__":
    unittest.main()
