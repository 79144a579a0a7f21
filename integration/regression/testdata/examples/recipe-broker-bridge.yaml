not_run: It needs RabbitMQ and Kafka.
