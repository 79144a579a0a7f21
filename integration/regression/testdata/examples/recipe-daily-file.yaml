deployment: # closes the batch without waiting for the evening
  send_ports: {daily: {batch: {max_messages: 1}}}
