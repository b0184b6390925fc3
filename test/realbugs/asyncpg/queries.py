"""Sends queries through a pool. After the faults, it must be able to hold as many connections as at first."""

import asyncio
import os
import random
import select
import sys

import asyncpg

device = os.open("/dev/lockstep", os.O_RDWR)


async def main(size: int) -> None:
    os.write(device, b"wait faults\n")
    pool = await asyncpg.create_pool("postgres://postgres@db", min_size=0, max_size=size, timeout=5, command_timeout=5)
    while not select.select([device], [], [], 0)[0]:
        try:
            async with pool.acquire(timeout=5) as connection:
                await connection.fetchval("SELECT count(*) FROM pg_database")
        except Exception as error:
            print(repr(error))
        await asyncio.sleep(random.uniform(0, 0.5))

    held = []
    for _ in range(15):
        try:
            held.append(await pool.acquire(timeout=2))
        except Exception as error:
            print(repr(error))
            await asyncio.sleep(2)
        if len(held) == size:
            break
    verb = "always" if len(held) == size else "broken"
    os.write(device, f'{verb} "the pool keeps its size"\n'.encode())
    pool.terminate()


asyncio.run(main(int(sys.argv[1])))
