"""Serves `everything.thrift` behind a SASL PLAIN login, on thrift-sasl's transport. Prints its port."""

import logging
import os
import sys
import threading

sys.path.insert(0, os.environ["THRIFT_PYTHON"])

from peer import Peer
from puresasl.client import SASLClient
from thrift.protocol.TBinaryProtocol import TBinaryProtocol, TBinaryProtocolFactory
from thrift.server.TServer import TThreadedServer
from thrift.transport.TSocket import TServerSocket, TSocket
from thrift.transport.TTransport import TTransportException
from thrift_sasl import TSaslClientTransport

logging.disable()  # of the refused logins
logins = []


class Plain:
    """The SASL mechanism, in the form that thrift-sasl expects."""

    def start(self, mechanism):
        client = SASLClient("localhost", mechanism=mechanism, username="änn", password="sesame")
        return True, mechanism, client.process()

    def encode(self, data):
        return True, data


class ServerTransport(TSaslClientTransport):
    """thrift-sasl has only the client's side of the negotiation. Its messages and frames are the same both ways."""

    def __init__(self, socket):
        super().__init__(None, "PLAIN", socket)
        self.sasl = Plain()
        self.is_logged_in = False

    def _read_frame(self):
        if not self.is_logged_in:
            self.log_in()
        super()._read_frame()

    def log_in(self):
        messages = [self._recv_sasl_message(), self._recv_sasl_message()]
        logins.append(repr(messages))
        if messages[1][1].split(b"\0")[2] != b"sesame":
            self._send_message(self.BAD, b"Error validating the login")
            raise TTransportException(TTransportException.NOT_OPEN)
        self._send_message(self.COMPLETE, b"")
        self.is_logged_in = True


class Transports:
    """Returns one transport for both directions of a socket."""

    def getTransport(self, socket):
        socket.sasl = getattr(socket, "sasl", None) or ServerTransport(socket)
        return socket.sasl


class Handler:
    def echo(self, value):
        return value

    def notes(self):
        return logins


listener = TServerSocket(host="127.0.0.1", port=0)
listener.listen()
listener.listen = lambda: None
port = listener.handle.getsockname()[1]
server = TThreadedServer(Peer.Processor(Handler()), listener, Transports(), TBinaryProtocolFactory(), daemon=True)
threading.Thread(target=server.serve, daemon=True).start()

# The first login is that of thrift-sasl's own client.
transport = TSaslClientTransport(Plain, "PLAIN", TSocket("127.0.0.1", port))
transport.open()
Peer.Client(TBinaryProtocol(transport)).notes()
print(port, flush=True)
sys.stdin.read()
