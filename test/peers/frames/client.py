"""Sends a message of each given size with Twisted's framing, and prints the SHA-256 of each reply."""

import hashlib
import sys

from twisted.internet import defer, endpoints, task
from twisted.protocols.basic import Int32StringReceiver

port, *sizes = map(int, sys.argv[1:])
closed = defer.Deferred()


class Client(Int32StringReceiver):
    MAX_LENGTH = max(sizes)
    replies = 0

    def connectionMade(self):
        for size in sizes:
            self.sendString((b"pipit" * size)[:size])

    def stringReceived(self, reply):
        print(hashlib.sha256(reply).hexdigest())
        self.replies += 1
        if self.replies == len(sizes):
            self.transport.loseConnection()

    def connectionLost(self, reason):
        closed.callback(None)


async def main(reactor):
    await endpoints.connectProtocol(endpoints.TCP4ClientEndpoint(reactor, "127.0.0.1", port), Client())
    await closed


task.react(main)
