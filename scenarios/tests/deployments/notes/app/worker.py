"""Does the jobs of a Redis stream. An interrupted job runs again, and each job ends once."""

import logging
import signal
import socket
import threading
import time

import redis

from backends import DEFECT, STREAM, UNAVAILABLE, broker, query

GROUP = "workers"
CONSUMER = socket.gethostname()
THREADS = 4
WORK_SECONDS = 0.05
RETRY_SECONDS = 0.5
REDELIVER_AFTER_MS = 3000

BEGIN_RUN = """
    UPDATE jobs SET runs = runs || jsonb_build_object('began_us', %s)
    WHERE id = %s AND ends = 0 RETURNING jsonb_array_length(runs) - 1
"""
END_RUN = """
    UPDATE jobs SET ends = ends + 1, runs = jsonb_set(runs, ARRAY[%s::text, 'ended_us'], to_jsonb(%s))
    WHERE id = %s AND ends = 0
"""

stopping = threading.Event()


def now_us():
    return time.time_ns() // 1000


def receive():
    """Returns at most one message, preferably one that another worker has abandoned."""
    try:
        if abandoned := broker.xautoclaim(STREAM, GROUP, CONSUMER, REDELIVER_AFTER_MS, count=1)[1]:
            return abandoned
        streams = broker.xreadgroup(GROUP, CONSUMER, {STREAM: ">"}, count=1, block=500)
        return streams[0][1] if streams else []
    except redis.ResponseError as error:
        if "NOGROUP" not in str(error):
            raise
        broker.xgroup_create(STREAM, GROUP, id="0", mkstream=True)
        return []


def acknowledge(message):
    broker.pipeline().xack(STREAM, GROUP, message).xdel(STREAM, message).execute()


def end_run(job, run):
    """Waits for the database, to save work that is done. The statement is safe to repeat."""
    while True:
        try:
            return query(END_RUN, run, now_us(), job)
        except UNAVAILABLE:
            if stopping.wait(RETRY_SECONDS):
                raise


def process(message, job):
    if row := query(BEGIN_RUN, now_us(), job):
        if DEFECT == "early-ack":
            # Defect: after a crash during the work, the job is not delivered again.
            acknowledge(message)
        time.sleep(WORK_SECONDS)
        end_run(job, row[0])
    acknowledge(message)


def consume():
    while not stopping.is_set():
        try:
            for message, fields in receive():
                process(message, fields["id"])
        except UNAVAILABLE as error:
            logging.warning("%r", error)
            stopping.wait(RETRY_SECONDS)


def main():
    # Threads inherit the mask, so only sigwait sees the signal.
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
    for _ in range(THREADS):
        threading.Thread(target=consume).start()
    signal.sigwait({signal.SIGTERM})
    stopping.set()


if __name__ == "__main__":
    main()
