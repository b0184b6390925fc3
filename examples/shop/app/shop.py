"""Charges each order once, or so it seems: Redis remembers the paid orders, and PostgreSQL has the charges."""

from contextlib import closing
from typing import Any

import psycopg2
import redis
from flask import Flask

app = Flask(__name__)
paid = redis.Redis(host="cache", socket_timeout=2)


def sql(statement: str, *values: object) -> list[Any]:
    with closing(psycopg2.connect(host="db", user="postgres", connect_timeout=2, tcp_user_timeout=2000)) as db, db, db.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.fetchall() if cursor.description else []


@app.post("/orders/<int:order>/pay")
def pay(order: int) -> str:
    if not paid.exists(order):
        sql("insert into charges values (%s)", order)
        paid.set(order, "yes")
    return "paid"


@app.get("/charges")
def charges() -> list[int]:
    return [order for (order,) in sql("select order_id from charges")]


@app.errorhandler(psycopg2.Error)
@app.errorhandler(redis.RedisError)
def unavailable(error: Exception) -> tuple[str, int]:
    app.logger.warning("unavailable: %s", str(error).splitlines()[0])
    return "try again", 503
