"""Uses the settings of redis-cli, redis-py, Celery or RQ. clients.py describes the roles."""
import base64
import json
import os
import runpy
import subprocess
import sys
import time

NAME, ROLE = sys.argv[1:]
HOLD_SECONDS, RETRY_SECONDS = 0.3, 0.1
# It is harmless to repeat this after a lost reply, so a second token can only come from the server.
RELEASE = 'if redis.call("SADD", KEYS[2], ARGV[1]) == 1 then redis.call("RPUSH", KEYS[1], "token") end'


def note(number):
    print("done", number, flush=True)


def insist(call):
    from redis import RedisError

    while True:
        try:
            return call()
        except RedisError as fault:
            print(time.strftime("%X"), repr(fault), file=sys.stderr, flush=True)
            time.sleep(RETRY_SECONDS)


def use_redis_py():
    settings = runpy.run_path("redis-py.py")
    client, sentinel = settings["client"], settings["sentinel"]
    # Threads share this list, so settings that let redis-py reorder it in place must fail.
    sentinel.sentinels = tuple(sentinel.sentinels)
    while ROLE == "block":
        if popped := insist(lambda: client.blpop(f"{NAME}:new", 2)):
            note(int(popped[1]))
    if ROLE == "listen":
        subscription = client.pubsub()
        insist(lambda: subscription.subscribe(**{NAME: lambda message: note(int(message["data"]))}))
        while True:
            insist(lambda: subscription.get_message(timeout=1))

    def write(number):
        client.pipeline(transaction=False).rpush(NAME, number).rpush(f"{NAME}:new", number).publish(NAME, number).execute()

    return write, lambda: client.lrange(NAME, 0, -1)


def use_mutex():
    client = runpy.run_path("redis-py.py")["client"]
    release, turns = client.register_script(RELEASE), f"{{mutex}}:{NAME}"

    def hold(number):
        if not client.blpop("mutex", 2):
            raise TimeoutError("no token")
        time.sleep(HOLD_SECONDS)
        # The final count would miss a second token that a later restart loses.
        if insist(lambda: client.llen("mutex")):
            sys.exit("The mutex has a second token.")
        insist(lambda: release(["mutex", turns], [number]))

    return hold, lambda: client.smembers(turns)


def use_redis_cli():
    with open("redis-cli.sh", encoding="utf-8") as printed:
        command = printed.read().strip()

    def call(arguments):
        return subprocess.check_output(f"{command} -e {arguments}", shell=True, stdin=subprocess.DEVNULL)

    return lambda number: int(call(f"rpush {NAME} {number}")), lambda: call(f"lrange {NAME} 0 -1").split()


def use_celery():
    from celery import Celery

    sys.path.append(os.getcwd())
    app = Celery("notes")
    app.config_from_object("celeryconfig")
    app.conf.worker_redirect_stdouts = False

    @app.task(name="note", bind=True)
    def task(self, number):
        # Celery marks a job that it has itself put back, after an acknowledgement that it could not send.
        print("restored" if self.request.delivery_info["redelivered"] else "done", number, flush=True)

    if ROLE == "work":
        app.worker_main(["--quiet", "worker", "--concurrency", "1", "--hostname", "notes@localhost"])

    def stored():
        messages = app.connection().default_channel.client.lrange("kept", 0, -1)
        return [json.loads(base64.b64decode(json.loads(message)["body"]))[0][0] for message in messages]

    return lambda number: (task.apply_async([number], queue="kept"), task.delay(number)), stored


def use_rq():
    from rq import Queue, SimpleWorker

    settings = runpy.run_path("rq_settings.py")
    if ROLE == "work":
        settings["make_worker"](SimpleWorker).work(logging_level="ERROR")
        sys.exit("The worker has quit.")
    queues = [Queue(name, connection=settings["connection"]) for name in ("kept", "default")]
    return lambda number: [queue.enqueue("driver.note", number) for queue in queues], lambda: [job.args[0] for job in queues[0].jobs]


def main():
    uses = {"redis-py": use_redis_py, "redis-cli": use_redis_cli, "celery": use_celery, "rq": use_rq}
    write, stored = use_mutex() if NAME.startswith("mutex") else uses[NAME]()
    for line in sys.stdin:
        try:
            if line.strip() == "list":
                print("ok", *map(int, stored()), flush=True)
            else:
                write(int(line))
                print("ok", flush=True)
        except Exception as fault:  # Each library has other classes.
            print(repr(fault), flush=True)


if __name__ == "__main__":
    main()
