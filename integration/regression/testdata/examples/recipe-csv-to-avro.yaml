not_run: It needs Kafka.
