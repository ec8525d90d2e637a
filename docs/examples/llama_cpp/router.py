"""A least-requests router. It forwards TCP connections, and each connection carries one request. It never retries."""
import asyncio
import random
from contextlib import closing, suppress

from fleet import Fleet


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with closing(writer), suppress(ConnectionError):
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()


async def start(fleet: Fleet) -> asyncio.Server:
    async def forward(client_reader: asyncio.StreamReader, client_writer: asyncio.StreamWriter) -> None:
        replica = min(fleet.serving(), key=lambda candidate: (candidate.open_requests, random.random()))
        replica.open_requests += 1
        # The client counts a closed connection as a failure. Python 3.11 logs a traceback if a handler ends as cancelled.
        with closing(client_writer), suppress(OSError, asyncio.CancelledError):
            host, port = replica.address.split(":")
            reader, writer = await asyncio.open_connection(host, port)
            await asyncio.gather(copy(client_reader, writer), copy(reader, client_writer))
        replica.open_requests -= 1

    return await asyncio.start_server(forward, "127.0.0.1", 0)
