"""Deploys a flow, finds its message and prints the content. Arguments: the node's URL and the deployment."""

import datetime
import sys
import time

import openapi_client as api

client = api.ApiClient(api.Configuration(host=sys.argv[1]))
since = datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=1))) - datetime.timedelta(minutes=5)
api.DeploymentsApi(client).deploy(api.DeployRequest(source=sys.argv[2]))

messages = api.MessagesApi(client)
deadline = time.monotonic() + 90
while not (found := messages.list_messages(text="order.bin", state="settled", since=since).messages):
    if time.monotonic() > deadline:
        sys.exit("the message was not found")
    time.sleep(0.2)

if b"order.bin" not in messages.export_messages(since=since, history=True):
    sys.exit("the export lacks the message")
sys.stdout.buffer.write(messages.get_message_content(found[0].id))
