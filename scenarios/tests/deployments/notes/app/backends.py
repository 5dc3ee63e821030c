"""PostgreSQL and Redis. Connections are made on demand and pooled, and every wait has a limit."""

import os
import queue
import select

import psycopg2
import psycopg2.errors
import psycopg2.extensions
import redis

DEFECT = os.environ.get("DEFECT")
TIMEOUT_SECONDS = 2
POOL_SIZE = 8
STREAM = "jobs"
UNAVAILABLE = (psycopg2.Error, redis.RedisError, queue.Empty, TimeoutError)

# One transaction. Without the lock, IF NOT EXISTS fails when two pods run it at once.
SCHEMA = """
    SELECT pg_advisory_xact_lock(1);
    CREATE TABLE IF NOT EXISTS notes (id text PRIMARY KEY, lines text[] NOT NULL);
    CREATE TABLE IF NOT EXISTS jobs (
        id text PRIMARY KEY,
        ends integer NOT NULL DEFAULT 0,
        runs jsonb NOT NULL DEFAULT '[]'
    );
"""

broker = redis.Redis.from_url(
    os.environ["REDIS_URL"],
    socket_timeout=TIMEOUT_SECONDS,
    socket_connect_timeout=TIMEOUT_SECONDS,
    decode_responses=True,
)

# None stands for a connection that has not been made yet.
pool = queue.LifoQueue()
for _ in range(POOL_SIZE):
    pool.put(None)


def is_ready(connection, event, seconds):
    poller = select.poll()
    poller.register(connection, event)
    return bool(poller.poll(seconds * 1000))


def wait_for_postgres(connection):
    """Unlike the time-outs of TCP and of the server, this one also ends the wait for a frozen server."""
    while (state := connection.poll()) != psycopg2.extensions.POLL_OK:
        event = select.POLLIN if state == psycopg2.extensions.POLL_READ else select.POLLOUT
        if not is_ready(connection, event, TIMEOUT_SECONDS):
            raise TimeoutError("PostgreSQL does not answer")


psycopg2.extensions.set_wait_callback(wait_for_postgres)


def connect():
    # Both ends notice a lost peer, so that dead connections fill neither the pool nor the server.
    connection = psycopg2.connect(
        os.environ["DATABASE_URL"],
        keepalives_idle=2,
        keepalives_interval=1,
        keepalives_count=3,
        options="-c tcp_keepalives_idle=5 -c tcp_keepalives_interval=1 -c tcp_user_timeout=10s",
    )
    connection.autocommit = True
    return connection


def query(statement, *arguments):
    """Returns the first row, or None. A statement whose outcome is unknown is never sent again."""
    connection = pool.get(timeout=TIMEOUT_SECONDS)
    try:
        # An idle connection is readable only once it has ended.
        if connection is None or connection.closed or is_ready(connection, select.POLLIN, 0):
            connection = connect()
        with connection.cursor() as cursor:
            try:
                cursor.execute(statement, arguments)
            except psycopg2.errors.UndefinedTable:
                cursor.execute(SCHEMA)
                cursor.execute(statement, arguments)
            return cursor.fetchone() if cursor.description else None
    finally:
        pool.put(connection)
