import unittest


class Shop(unittest.TestCase):
    def test_ok(self) -> None:
        """Has a docstring."""

    def test_prints(self) -> None:
        print("listing", flush=True)

    def test_pay(self) -> None:
        for times in (1, 2):
            with self.subTest(times=times):
                self.assertEqual(times, 1, "charged twice")

    def test_skip(self) -> None:
        self.skipTest("the server is away")

    @unittest.expectedFailure
    def test_known(self) -> None:
        self.fail()
