"""Publishes with confirms, and acknowledges by hand. An error closes the connection, which returns its messages."""

import contextlib
import json
import os
import socket
import sys

import pika
from pika.exceptions import AMQPError

QUEUE_TYPE, PERSISTENT = os.environ.get("QUEUE_TYPE", "classic"), pika.BasicProperties(delivery_mode=2)
channels: dict[str, pika.adapters.blocking_connection.BlockingChannel] = {}
receipts: dict[str, tuple[str, int]] = {}


def do_all_nodes_run() -> bool:
    with contextlib.suppress(OSError):
        for ip in os.environ["IPS"].split():
            socket.create_connection((ip, 5672), timeout=0.1).close()
        return True
    return False


for operation in map(json.loads, sys.stdin):
    outcome: dict[str, object] = {"refused": True}
    ip, tag = receipts.pop(operation.get("value"), (operation["ip"], 0))
    try:
        if ip not in channels:
            address = pika.ConnectionParameters(ip, heartbeat=0, stack_timeout=2)
            channels[ip] = pika.BlockingConnection(address).channel()
            channels[ip].confirm_delivery()
            # The queue is created only in a complete cluster.
            passive = not do_all_nodes_run()
            channels[ip].queue_declare("q", passive, durable=True, arguments={"x-queue-type": QUEUE_TYPE})
        if operation["type"] == "put":
            outcome = {"unknown": True}
            channels[ip].basic_publish("", "q", operation["value"], PERSISTENT, mandatory=True)
            outcome = {"answer": "ok"}
        elif operation["type"] == "take":
            method, _, body = channels[ip].basic_get("q")
            outcome = {"answer": body and body.decode()}
            if method:
                receipts[body.decode()] = ip, method.delivery_tag
        elif tag:
            outcome = {"unknown": True}
            channels[ip].basic_ack(tag)
            outcome = {"answer": "ok"}
    except (AMQPError, OSError, pika.adapters.utils.connection_workflow.AMQPConnectorException):
        receipts = {value: receipt for value, receipt in receipts.items() if receipt[0] != ip}
        with contextlib.suppress(AMQPError, KeyError):
            channels.pop(ip).connection.close()
    print(json.dumps(outcome), flush=True)
