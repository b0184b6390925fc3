"""Pays for some orders, and checks that each was charged exactly once."""

import json
import sys
import time
from http.client import HTTPException
from urllib.request import Request, urlopen

ORDERS = 30


def ask(method: str, path: str) -> bytes:
    while True:
        try:
            with urlopen(Request("http://shop:8080" + path, method=method), timeout=3) as answer:
                return answer.read()
        except (OSError, HTTPException) as error:
            print(method, path, "is repeated after:", error)
            time.sleep(0.5)


for order in range(ORDERS):
    ask("POST", f"/orders/{order}/pay")
    time.sleep(0.15)

charges = json.loads(ask("GET", "/charges"))
for order in range(ORDERS):
    if charges.count(order) != 1:
        sys.exit(f"order {order} was charged {charges.count(order)} times")
