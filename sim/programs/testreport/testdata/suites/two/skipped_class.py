import unittest


class Bank(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        raise unittest.SkipTest("it has no key")

    def test_pays(self) -> None:
        pass


class Shop(unittest.TestCase):
    def test_lists(self) -> None:
        print("listing", flush=True)
