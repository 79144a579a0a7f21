"""Prints its port, then each message's control ID. Answers AE to the control ID "bad"."""

import asyncio

from hl7.mllp import start_hl7_server


async def handle(reader, writer):
    while not reader.at_eof():
        try:
            message = await reader.readmessage()
        except asyncio.IncompleteReadError:
            return
        control_id = str(message.segment("MSH")[10])
        print(control_id, message.segment("PID")[5], flush=True)
        writer.writemessage(message.create_ack("AE" if control_id == "bad" else "AA"))
        await writer.drain()


async def main():
    async with await start_hl7_server(handle, "127.0.0.1", 0) as server:
        print(server.sockets[0].getsockname()[1], flush=True)
        await server.serve_forever()


asyncio.run(main())
