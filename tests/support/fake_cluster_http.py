"""A small HTTP/1.1 server for many loopback addresses, which FakeCluster uses for its API and for the pods' engines."""

import _thread
import contextlib
import dataclasses
import http
import selectors
import socket
import threading
import urllib.parse
from typing import Callable


@dataclasses.dataclass
class Exchange:
    """One request, and the ways to answer it. Raising OSError closes the connection."""

    connection: socket.socket
    method: str
    path: str
    query: dict[str, str]
    headers: dict[str, str]  # with lowercase names
    body: bytes

    def send_head(self, status: int, content_type: str, framing: str, rest: bytes = b"") -> None:
        head = f"HTTP/1.1 {status} {http.HTTPStatus(status).phrase}\r\nContent-Type: {content_type}\r\n{framing}\r\n\r\n"
        self.connection.sendall(head.encode() + rest)

    def reply(self, status: int, text: str, content_type: str = "application/json") -> None:
        data = text.encode()
        self.send_head(status, content_type, f"Content-Length: {len(data)}", data)

    def begin_stream(self) -> None:
        self.send_head(200, "application/json", "Transfer-Encoding: chunked")

    def send_chunk(self, text: str) -> None:
        """An empty text ends the stream."""
        data = text.encode()
        self.connection.sendall(f"{len(data):x}\r\n".encode() + data + b"\r\n")


class Listener:
    def __init__(self, host: str, port: int, answer: Callable[[Exchange], None]):
        self.socket = socket.create_server((host, port), backlog=1024)
        self.socket.setblocking(False)
        self.port, self.answer = self.socket.getsockname()[1], answer
        self.connections: set[socket.socket] = set()

    def converse(self, connection: socket.socket) -> None:
        with contextlib.suppress(OSError), connection, connection.makefile("rb") as stream:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while len(words := stream.readline().decode("latin-1").split()) == 3:
                headers = {}
                while line := stream.readline().decode("latin-1").strip():
                    name, _, value = line.partition(":")
                    headers[name.lower()] = value.strip()
                length = int(headers.get("content-length", 0))
                if len(body := stream.read(length)) < length:
                    break
                path, _, query = words[1].partition("?")
                self.answer(Exchange(connection, words[0], path, dict(urllib.parse.parse_qsl(query)), headers, body))
        self.connections.discard(connection)


class LoopbackServer:
    """One thread accepts for all listeners, and each connection gets a thread."""

    def __init__(self) -> None:
        self.selector, self.lock = selectors.DefaultSelector(), threading.RLock()
        self.listeners: set[Listener] = set()
        self.stop_reader, self.stop_writer = socket.socketpair()
        self.selector.register(self.stop_reader, selectors.EVENT_READ)
        self.acceptor = threading.Thread(target=self.accept, daemon=True)
        self.acceptor.start()

    def listen(self, host: str, port: int, answer: Callable[[Exchange], None]) -> Listener:
        listener = Listener(host, port, answer)
        with self.lock:
            self.listeners.add(listener)
            self.selector.register(listener.socket, selectors.EVENT_READ, listener)
        return listener

    def accept(self) -> None:
        while True:
            for key, _ in self.selector.select():
                if (listener := key.data) is None:
                    return
                with self.lock, contextlib.suppress(OSError):
                    connection = listener.socket.accept()[0]
                    listener.connections.add(connection)
                    # Thread.start would wait until the thread runs, which on a busy machine delays all other connections.
                    _thread.start_new_thread(listener.converse, (connection,))

    def unlisten(self, listener: Listener) -> None:
        """Also ends the listener's connections."""
        with self.lock:
            self.listeners.remove(listener)
            self.selector.unregister(listener.socket)
            listener.socket.close()
            for connection in list(listener.connections):
                with contextlib.suppress(OSError):
                    connection.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self.stop_writer.close()
        self.acceptor.join()
        for listener in list(self.listeners):
            self.unlisten(listener)
        self.selector.close()
        self.stop_reader.close()
