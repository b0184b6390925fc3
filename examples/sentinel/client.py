"""Adds numbers to a set on the master that Sentinel names, and checks that the acknowledged ones stay."""

import sys
import time

from redis import RedisError, Sentinel

sentinels = Sentinel([(f"sentinel-{n}", 26379) for n in (1, 2, 3)], socket_timeout=1)
acknowledged: set[int] = set()
master = sentinels.master_for("main", socket_timeout=1)
for number in range(300):
    try:
        master.sadd("numbers", number)
        acknowledged.add(number)
    except RedisError as error:
        print(number, "has failed:", error)
    time.sleep(0.05)

time.sleep(30)  # for the last failover
stored = {int(member) for member in sentinels.master_for("main").smembers("numbers")}
if lost := acknowledged - stored:
    sys.exit(f"{len(lost)} acknowledged numbers are lost, the first of them {min(lost)}")
