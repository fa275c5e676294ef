"""Releases a Django application while customers order: releases.py PORT [STEP...]. The script `run` prepares the lab."""

import sys
import time
import traceback
from collections import Counter
from collections.abc import Callable
from pathlib import Path

from team import DEPLOY, Code, Command, Customers, history, run, running, sql, tasks, until

# A job that still retried would do so every five seconds. That nothing happens can only be seen by waiting.
RETRY_WATCH_SECONDS = 15

code = Code()
customers = Customers(int(sys.argv[1]))
never_live: set[int] = set()


def deploy(variables: str = "", flags: str = "", fails: bool = False) -> Command:
    return run(f"{variables} {DEPLOY} {flags} shop", fails)


def is_live(release: int) -> None:
    assert (found := running()) == [release] * 3, f"expected release {release} in all containers, and found {found}"
    customers.await_order(release)


def release_with_migration(release: int, variables: str = "", flags: str = "") -> None:
    deploy(variables, flags).reports(migrate="ran", web="updated", worker="updated", db="unchanged")
    is_live(release)


def ends_with(*outcomes: str) -> None:
    assert (found := history())[-len(outcomes) :] == list(outcomes), f"expected the history to end with {outcomes}: {found}"


def hold_next_backfill() -> None:
    sql("create table if not exists backfills (id serial, step text); truncate backfills; create table if not exists hold ()")


def backfills() -> list[str]:
    return sql("select step from backfills order by id").split()


def first_release() -> None:
    release = code.add_column()
    deploy().reports(migrate="ran")
    customers.start()
    is_live(release)
    deploy().reports(migrate="unchanged", web="unchanged", worker="unchanged", db="unchanged")
    assert history() == ["completed"]


def same_tag() -> None:
    """New code under the same tag runs its migration first."""
    release_with_migration(code.add_column(), flags="--message 'commit 4f1c2e9'")
    run("swarm stack history shop").says("commit 4f1c2e9")


def restore() -> None:
    """After a rollback and a restore, the release runs its migration again."""
    before = code.number
    with customers.downtime():
        run("swarm backup ../db.backup --volume shop_pgdata --pause")
    release = code.add_column()
    release_with_migration(release)
    run("swarm stack rollback shop").reports(web="updated", worker="updated")
    is_live(before)
    with customers.downtime():
        run("swarm restore ../db.backup --volume shop_pgdata --replace")
    assert f"note_{release}" not in sql("select column_name from information_schema.columns where table_name = 'shop_order'")
    deploy(fails=True).says("--allow-rejected")
    release_with_migration(release, flags="--allow-rejected")


def failing_migration() -> None:
    """A release that has run before waits for its migration. When that fails, the release has ended until it is deployed again."""
    before, last_migration = code.number, code.migrations()[-1]
    release = code.commit("class Meta: constraints = [models.UniqueConstraint(fields=['number'], name='one_number')]")
    release_with_migration(release)
    run(f"swarm tag app:{before} app")
    release_with_migration(before)
    run(f"swarm service run --image app:{release} shop_migrate python3 -m django migrate shop {last_migration}").says("Unapplying")
    sql("insert into shop_order (number, is_handled) values (-1, true), (-1, true)")
    run(f"swarm tag app:{release} app")
    sites = tasks("shop_web")

    try:
        for variables in ("MIGRATE_RESTART=none", "MIGRATE_RESTART=none", ""):
            earlier = set(run("swarm service ps -q shop_migrate").output.split())
            failed = deploy(variables, fails=True).says("could not create unique index")
            failed.reports(migrate="failed", web="not begun", worker="not begun", db="unchanged")
            assert set(run("swarm service ps -q shop_migrate").output.split()) - earlier, f"the job has not run again: {failed}"
    finally:
        sql("delete from shop_order where number = -1")

    time.sleep(RETRY_WATCH_SECONDS)
    assert sql("select count(*) from pg_constraint where conname = 'one_number'") == "0", "the job has kept retrying"
    assert tasks("shop_web") == sites, "the failed release has replaced a task"
    is_live(before)
    ends_with("failed", "failed", "failed")
    release_with_migration(release)


def two_at_once() -> None:
    """A second deployment waits for the migration of the first, whose command fails."""
    hold_next_backfill()
    never_live.add(code.commit(backfills=True))
    first = Command(f"{DEPLOY} shop")
    try:
        until("the backfill begins", backfills)
        release = code.add_column()
        second = Command(f"{DEPLOY} shop")
        until("the second deployment waits", lambda: "waiting for job shop_migrate" in second.text or second.process.poll() is not None)
        first.end(fails=True).says("superseded")
    finally:
        sql("drop table hold")

    second.end().says("waiting for job shop_migrate").reports(migrate="ran", web="updated", worker="updated")
    assert (found := backfills()) == ["began", "ended"], f"the backfill was interrupted: {found}"
    is_live(release)
    ends_with("superseded", "completed")


def hanging_migration() -> None:
    """Only --stop-jobs replaces a migration that hangs."""
    hold_next_backfill()
    never_live.add(code.commit(backfills=True))
    first = Command(f"{DEPLOY} shop")
    try:
        until("the backfill begins", backfills)
        Path(f"shop/migrations/{code.migrations()[-1]}.py").unlink()
        release_with_migration(code.add_column(), flags="--stop-jobs")
    finally:
        sql("drop table hold")

    first.end(fails=True).says("superseded")
    assert (found := backfills()) == ["began"], f"the backfill was not stopped: {found}"


def cancelled_command() -> None:
    """A deployment outlives its command and its leader."""
    hold_next_backfill()
    release = code.commit(backfills=True)
    command = Command(f"exec {DEPLOY} shop")
    try:
        until("the backfill begins", backfills)
        command.process.kill()
        command.end(fails=True)
        managers = run("swarm node ls --format '{{.Hostname}} {{.ManagerStatus}}'").output.splitlines()
        run(f"swarm leader transfer {next(line.split()[0] for line in managers if 'Leader' not in line)}")
    finally:
        sql("drop table hold")

    until("the deployment ends", lambda: history()[-1] != "running")
    ends_with("completed")
    assert (found := backfills()) == ["began", "ended"], f"the backfill was interrupted: {found}"
    is_live(release)


def crashing_site() -> None:
    """When the site is rolled back, the worker and the job go back with it."""
    before, wsgi = code.number, Path("shop/wsgi.py")
    sound = wsgi.read_text()
    wsgi.write_text(f"import a_module_that_the_image_lacks\n{sound}")
    never_live.add(code.add_column())
    wsgi.write_text(sound)
    deploy(fails=True).reports(migrate="rolled back", web="rolled back|failed", worker="rolled back", db="unchanged")
    is_live(before)
    ends_with("failed")
    release_with_migration(code.commit())


def undo_one_deployment() -> None:
    """Undoing a change of the site leaves the database alone, also in the way of Docker's users."""
    with customers.downtime():
        deploy("CONNECTIONS=120").reports(db="updated", web="unchanged", worker="unchanged")
    database = tasks("shop_db")

    def greetings() -> list[str]:
        return [Command(f"swarm exec {task} sh -c 'echo $GREETING'").wait().output for task in tasks("shop_web")]

    for undo in ("swarm stack rollback shop", "for s in $(docker stack services -q shop); do docker service rollback -d $s; done"):
        deploy("CONNECTIONS=120 GREETING=hi").reports(db="unchanged", web="updated", worker="unchanged")
        run(undo)
        until("the site is rolled back", lambda: greetings() == ["hello", "hello"])
        assert tasks("shop_db") == database and sql("show max_connections") == "120", f"the database was changed by: {undo}"
        is_live(code.number)

    with customers.downtime():
        deploy().reports(db="updated")


def automatic_update() -> None:
    """A service that follows its tag waits for the migration too."""
    run("swarm service update --label-add swarm.update=digest shop_web")
    release = code.add_column()
    run("swarm autoupdate check shop_web")
    customers.await_order(release)
    deploy().reports(worker="updated", db="unchanged")
    is_live(release)


def staging() -> None:
    """Production keeps the image that it has built, although staging builds another under the same name."""
    release = code.add_column(builds=False)
    release_with_migration(release, flags="-c build.yaml --build")
    untested = code.add_column(builds=False)
    never_live.add(untested)
    run(f"SITE=staging.test {DEPLOY} -c build.yaml --build staging")
    assert running("staging") == [untested] * 3
    deploy("GREETING=welcome", "-c build.yaml").reports(web="updated", worker="unchanged", db="unchanged")
    is_live(release)
    run("swarm stack rm staging")


STEPS = [
    same_tag,
    restore,
    failing_migration,
    two_at_once,
    hanging_migration,
    cancelled_command,
    crashing_site,
    undo_one_deployment,
    automatic_update,
    staging,
]


def all_orders_are_handled() -> None:
    customers.stop()
    until("the worker has handled all orders", lambda: sql("select count(*) from shop_order where not is_handled") == "0")
    assert not (served := never_live & {answer.release for answer in customers.answers}), f"releases {served} have taken orders"
    print(run("swarm stack history shop").output)


def passes(step: Callable[[], None]) -> bool:
    start, seen, is_sound = time.monotonic(), len(customers.answers), True
    try:
        step()
    except AssertionError:
        traceback.print_exc(file=sys.stdout)
        is_sound = False
    answers = customers.answers[seen:]
    failures = Counter(answer.failure for answer in answers if answer.failure and not answer.is_excused)
    excused = sum(1 for answer in answers if answer.failure and answer.is_excused)
    is_sound = is_sound and not failures
    print(
        f"{'ok' if is_sound else 'FAILED':6} {step.__name__:22} {time.monotonic() - start:4.0f} s, {len(answers):4} requests,",
        f"{failures.total()} failed, and {excused} while the database was stopped",
        *(f"\n       {count} times {failure}" for failure, count in failures.items()),
        flush=True,
    )
    return is_sound


def main() -> int:
    names = [step.__name__ for step in STEPS]
    chosen = sys.argv[2:] or names
    if not set(chosen) <= set(names):
        sys.exit(f"the steps are: {' '.join(names)}")
    steps = [first_release, *(step for step in STEPS if step.__name__ in chosen), all_orders_are_handled]

    # Each step builds on the state that the one before has left.
    return 0 if all(passes(step) for step in steps) else 1


if __name__ == "__main__":
    sys.exit(main())
