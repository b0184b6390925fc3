import unittest


class Health(unittest.TestCase):
    def test_lists(self) -> None:
        pass

    def test_pings(self) -> None:
        self.fail("down")


class Shop(unittest.TestCase):
    def test_orders(self) -> None:
        self.fail("no answer")

    def test_other(self) -> None:
        pass
