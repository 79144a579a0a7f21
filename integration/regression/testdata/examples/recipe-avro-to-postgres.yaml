not_run: It needs Kafka and PostgreSQL.
