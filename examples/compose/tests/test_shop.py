from http.client import HTTPConnection


def post(path):
    api = HTTPConnection("api", 8080, timeout=2)
    api.request("POST", path)
    answer = api.getresponse()
    if answer.status != 200:
        raise OSError(answer.reason)
    return int(answer.read())


def test_visits():
    assert post("/visits") + 1 == post("/visits")


def test_orders():
    assert post("/orders") < post("/orders")


def test_mails():
    assert post("/mails") > 0
