import pytest


def test_ok():
    print("the last payment has FAILED")


@pytest.mark.parametrize("text", ["1", "a - b"])
def test_pay(text):
    assert text == "1", "twice"


@pytest.mark.skip(reason="later")
def test_skip():
    pass
