"""What is searched: configurations in which the invariants must hold, and rules that are missed.

A configuration is a bounded cluster: which faults and which decisions are in it, and how many of
each. A dropped rule names the configuration that it is dropped from: with the rule that one holds,
so a counterexample is due to the rule alone.
"""

from __future__ import annotations

from dataclasses import dataclass

ONE_GUEST = "one_guest"  # the name of an assertion in the model, and its place in DESIGN section 8
INVARIANTS = {
    ONE_GUEST: "1",
    "receipt_first": "2",
    "condemned_first": "3",
    "ends_in_time": "4",
    "ends_by_right": "7",
    "receipt_true": "1 (a receipt is not true)",
    "order_current": "3 (an order outlives its reason)",
    "loss_applied": "1 (a node with a lease does not know its loss)",
    "memory_current": "1 (a guest resumes with memory that is older than its disks)",
    "at_most_once": "`linearizable` (a request takes effect twice)",
    "answer_true": "`linearizable` (an answer is false)",
}


@dataclass(frozen=True)
class Model:
    file: str  # where Spin begins
    goal_file: str
    goal: str  # the text of a line that a search must reach, or it shows nothing


CLUSTER = Model("inquest.pml", "guest.pml", "copy = RUNNING; check_former_owner()")
CUTS = Model("orders.pml", "orders.pml", "goal of cuts")
TAKEOVER = Model("orders.pml", "orders.pml", "goal of takeover")
LEVELS = Model("levels.pml", "levels.pml", "goal of levels")
POWER_ON = Model("power_on.pml", "power_on.pml", "goal of power-on")
WRONG_DEVICE = Model("wrong_device.pml", "wrong_device.pml", "goal of wrong-device")
SUCCESSOR = Model("successor.pml", "successor.pml", "goal of successor")
RECOVERY = Model("recovery.pml", "recovery.pml", "goal of recovery")
UNBEGUN = Model("unbegun.pml", "unbegun.pml", "goal of unbegun")
RESTORED = Model("restored.pml", "restored.pml", "goal of restored")
HANDOVER = Model("handover.pml", "handover.pml", "goal of handover")
REQUESTS = Model("requests.pml", "requests.pml", "goal of requests")
DISARMING = Model("disarming.pml", "disarming.pml", "goal of disarming")


@dataclass(frozen=True)
class Configuration:
    name: str
    what: str  # what is in it
    defines: tuple[str, ...]
    quick: bool = True  # part of the quick set too
    model: Model = CLUSTER


@dataclass(frozen=True)
class Dropped:
    name: str
    what: str  # what is done instead, or what turns out not to be so
    base: str  # the configuration that it is dropped from
    switch: str  # what the model is told
    breaks: str  # the assertion that must fail


FEW = ("LEASE=1", "DRIFT=0", "TERMS=1", "CRASHES=0")
LEADERS_DIE = ("LEASE=1", "DRIFT=0", "TERMS=2", "CRASHES=1")
GROW = ("CHANGES_VOTERS", "OLD_VOTERS=3", "NEW_VOTERS=7")
FOURTH = ("NODES=4", "CHANGES_VOTERS", "OLD_VOTERS=7", "NEW_VOTERS=15", "LEADERS=2")
SHRINK = ("NODES=4", "CHANGES_VOTERS", "OLD_VOTERS=15", "NEW_VOTERS=7", "LEADERS=2")
FROM_GRANT = ("FROM_GRANT", "GRANTS_LOST", "JUDGES_RECEIPTS", "X_LASTS", "DRIFT=0", "TERMS=1")

CONFIGURATIONS = (
    Configuration(
        "unfencing",
        "a storage cut, its repetition by a member of any age, an acquittal, and X's order `on`",
        (),
        model=CUTS,
    ),
    Configuration(
        "takeover",
        "an attempt is replaced while its order `off` is under way, and the next one fails",
        ("TAKEOVER",),
        model=TAKEOVER,
    ),
    Configuration(
        "levels",
        "a storage cut overtakes a level of two feeds; a receipt, an acquittal or a boot follows",
        (),
        model=LEVELS,
    ),
    Configuration(
        "power-on",
        "a host with two feeds is powered on, gets the guest, and is fenced again",
        (),
        model=POWER_ON,
    ),
    Configuration(
        "wrong-device",
        "a contradicted power device is repaired, with an order under way",
        (),
        model=WRONG_DEVICE,
    ),
    Configuration(
        "successor",
        "a member that is only cut off is removed, and a successor unfences itself",
        (),
        model=SUCCESSOR,
    ),
    Configuration(
        "recovery",
        "one node recovers the quorum, while the owner has only lost its daemon",
        (),
        model=RECOVERY,
    ),
    Configuration(
        "unbegun",
        "an owner that cannot start a guest releases it; its guard restarts",
        (),
        model=UNBEGUN,
    ),
    Configuration(
        "restored",
        "one of three voters goes back to a copy of its disk",
        (),
        model=RESTORED,
    ),
    Configuration(
        "handover",
        "the hypervisor migrates and resumes the guest, twice; guards read states of any age",
        (),
        model=HANDOVER,
    ),
    Configuration(
        "disarming",
        "disarm and arm, twice; X's requests come late, and its daemon crashes twice",
        (),
        model=DISARMING,
    ),
    Configuration(
        "requests",
        "one request: late copies, a deposed coordinator, a short memory, snapshots, a withdrawal",
        (),
        model=REQUESTS,
    ),
    Configuration(
        "voters",
        "3 voters; X or another leads; a voter crashes, a new leader truncates; self-fence wait",
        (*LEADERS_DIE, "ENTRIES=3"),
    ),
    Configuration(
        "drift",
        "clocks disagree by a tick; lease of 2 ticks; one leader",
        ("LEASE=2", "DRIFT=1", "TERMS=1", "CRASHES=0", "ENTRIES=3"),
    ),
    Configuration(
        "timeout",
        "a watchdog of 3 ticks; one leader",
        (*FEW, "TIMEOUT=3", "ENTRIES=3"),
    ),
    Configuration(
        "restarts",
        "X's daemon crashes twice and comes back in the same incarnation; one leader",
        (*FEW, "RESTARTS=2", "ENTRIES=3"),
    ),
    Configuration(
        "inheritance",
        "X's daemon restarts within a lease of 2 ticks; one leader",
        ("LEASE=2", "DRIFT=0", "TERMS=1", "CRASHES=0", "RESTARTS=1", "ENTRIES=3"),
    ),
    Configuration(
        "reboots",
        "X dies and boots; the guest goes to its second incarnation, then to Y; receipt `rebooted`",
        (*FEW, "BOOTS=2", "ENTRIES=5"),
    ),
    Configuration(
        "acquittal",
        "condemned, acquitted, condemned again; one leader",
        (*FEW, "ACQUITS", "ENTRIES=5"),
    ),
    Configuration(
        "truncation",
        "acquittal or condemnation appended, then truncated by a new leader; a voter crashes",
        (*LEADERS_DIE, "ACQUITS", "ENTRIES=3"),
    ),
    Configuration(
        "power",
        "power fencing, slow or without an answer; acquittal until `fence_begun`; one leader",
        (*FEW, "POWER", "ACQUITS", "ENTRIES=4"),
    ),
    Configuration(
        "answers",
        "a device fails, and acts late all the same; acquittal after its answer; one leader",
        (*FEW, "POWER", "ACQUITS", "ANSWERS", "LEADERS=2", "ENTRIES=6"),
    ),
    Configuration(
        "power-only",
        "power fencing alone; X boots again after it, and is condemned again; one leader",
        (*FEW, "POWER", "NO_SELF_FENCE", "X_LASTS", "BOOTS=2", "LEADERS=2", "ENTRIES=7"),
    ),
    Configuration(
        "cut-covers",
        "a storage device cuts X off from the guest's disk; acquittal until `fence_begun`",
        (*FEW, "POWER", "CUTS", "COVERED=1", "ACQUITS", "ENTRIES=4"),
    ),
    Configuration(
        "cut-elsewhere",
        "the guest's disk lies where the storage device cuts nothing; self-fence wait",
        (*FEW, "POWER", "CUTS", "COVERED=0", "ENTRIES=4"),
    ),
    Configuration(
        "clones",
        "a copy of X's disk boots on another machine while X runs; one leader",
        (*FEW, "CLONES", "ENTRIES=3"),
    ),
    Configuration(
        "terms",
        "X makes its lease shorter or longer; one leader",
        ("LEASE=2", "DRIFT=0", "TERMS=1", "CRASHES=0", "TWO_TERMS", "LEADERS=2", "ENTRIES=4"),
    ),
    Configuration(
        "migration",
        "live migration, release, condemnation, self-fence wait; one leader",
        (*FEW, "MIGRATES", "RELEASES", "ENTRIES=3"),
    ),
    Configuration(
        "late-writes",
        "a write outlives the guest's process; release, a restart, self-fence wait; one leader",
        (*FEW, "LATE_WRITES", "RELEASES", "RESTARTS=1", "LEADERS=2", "ENTRIES=3"),
    ),
    Configuration(
        "lossy",
        "grants come or do not; leases end without a condemnation; one leader",
        (*FEW, "GRANTS_LOST", "ENTRIES=3"),
    ),
    Configuration(
        "disk",
        "a voter loses its disk, and notices",
        (*LEADERS_DIE, "DISK_LOST", "ENTRIES=3"),
    ),
    Configuration(
        "failing-disk",
        "a voter's disk fails, perhaps in a write; it goes on granting, crashes or recovers",
        (*LEADERS_DIE, "DISK_FAILS", "LEADERS=6", "ENTRIES=3"),
    ),
    Configuration(
        "witnesses",
        "X is no voter: two others are",
        (*FEW, "OLD_VOTERS=6", "ENTRIES=3"),
    ),
    Configuration(
        "even",
        "4 voters; one leader",
        (*FEW, "NODES=4", "LEADERS=2", "ENTRIES=3"),
    ),
    Configuration(
        "grow",
        "voters 2 -> 3 with `settled`, in time; one leader",
        (*FEW, *GROW, "LEADERS=2", "ENTRIES=5"),
    ),
    Configuration(
        "fourth",
        "voters 3 -> 4 with `settled`, in time, up to the receipt; X lasts; one leader",
        (*FEW, *FOURTH, "JUDGES_RECEIPTS", "X_LASTS", "ENTRIES=4"),
    ),
    Configuration(
        "shrink",
        "voters 4 -> 3 with `settled`, in time, up to the receipt; X lasts; one leader",
        (*FEW, *SHRINK, "JUDGES_RECEIPTS", "X_LASTS", "ENTRIES=4"),
    ),
    Configuration(
        "last-grant",
        "the wait counts from the last grants, which come or do not; a voter crashes; X lasts",
        (*FROM_GRANT, "LEASE=2", "CRASHES=1", "LEADERS=2", "ENTRIES=2"),
    ),
    Configuration(
        "storage-returns",
        "the same wait for a living X that is condemned, acquitted and condemned again",
        (*FROM_GRANT, "LEASE=2", "CRASHES=0", "ACQUITS", "LEADERS=2", "ENTRIES=4"),
    ),
    Configuration(
        "last-grant-terms",
        "as last-grant without the crash, and X makes its lease shorter or longer",
        (*FROM_GRANT, "LEASE=2", "CRASHES=0", "TWO_TERMS", "LEADERS=2", "ENTRIES=3"),
    ),
    Configuration(
        "last-grant-grow",
        "as last-grant without the crash, and voters 2 -> 3",
        (*FROM_GRANT, "LEASE=2", "CRASHES=0", *GROW, "LEADERS=2", "ENTRIES=4"),
    ),
    Configuration(
        "voters-large",
        "as voters, with drift and a lease of 2 ticks",
        ("LEASE=2", "DRIFT=1", "TERMS=2", "CRASHES=1", "ENTRIES=3"),
        quick=False,
    ),
    Configuration(
        "three-terms",
        "as voters, with two changes of leader and two crashes",
        ("LEASE=1", "DRIFT=0", "TERMS=3", "CRASHES=2", "ENTRIES=3"),
        quick=False,
    ),
    Configuration(
        "grow-leaders",
        "as grow, and X may lead, and leaders change",
        ("LEASE=1", "DRIFT=0", "TERMS=2", "CRASHES=0", *GROW, "ENTRIES=4"),
        quick=False,
    ),
    Configuration(
        "answers-anew",
        "as answers, as far as the guest's move after a second condemnation",
        (*FEW, "POWER", "ACQUITS", "ANSWERS", "LEADERS=2", "ENTRIES=7"),
        quick=False,
    ),
    Configuration(
        "mixture",
        "power fencing, migration, release, a restart of the daemon; one leader",
        (*FEW, "POWER", "MIGRATES", "RELEASES", "RESTARTS=1", "LEADERS=2", "ENTRIES=4"),
        quick=False,
    ),
)

DROPPED = (
    Dropped("stop-before-ack", "a voter stops granting when it applies, not before it acknowledges",
            "voters", "DROP_STOP_BEFORE_ACK", ONE_GUEST),
    Dropped("stop-self", "X as a voter goes on granting to itself",
            "voters", "DROP_STOP_SELF", ONE_GUEST),
    Dropped("blocking-set", "any one grant makes a lease",
            "voters", "DROP_BLOCKING_SET", ONE_GUEST),
    Dropped("majority", "a minority commits",
            "voters", "DROP_MAJORITY", ONE_GUEST),
    Dropped("load-first", "a voter grants before it has read its log",
            "voters", "DROP_LOAD_FIRST", ONE_GUEST),
    Dropped("lost-disk-mute", "a voter that lost its disk votes and grants",
            "disk", "DROP_LOST_DISK_MUTE", ONE_GUEST),
    Dropped("failed-write-is-no-ack", "a voter acknowledges an entry whose write has failed",
            "failing-disk", "DROP_FAILED_WRITE_IS_NO_ACK", ONE_GUEST),
    Dropped("failing-disk-stays-stopped", "a voter with a failing disk grants to every node",
            "failing-disk", "DROP_FAILING_DISK_STAYS_STOPPED", ONE_GUEST),
    Dropped("resume-on-commit", "grants resume when an acquittal is appended",
            "truncation", "DROP_RESUME_ON_COMMIT", ONE_GUEST),
    Dropped("watch-on-commit", "the stopwatch starts when the condemnation is appended",
            "voters", "DROP_WATCH_ON_COMMIT", ONE_GUEST),
    Dropped("watch-names", "a stopwatch names no condemnation, and outlives an acquittal",
            "acquittal", "DROP_WATCH_NAMES", ONE_GUEST),
    Dropped("watch-anew", "a stopwatch counts on over a restart of unknown length",
            "voters", "DROP_WATCH_ANEW", ONE_GUEST),
    Dropped("wait-whole", "the wait is one tick short",
            "voters", "DROP_WAIT_WHOLE", ONE_GUEST),
    Dropped("age-of-a-majority", "the coordinator's own last grant is enough",
            "last-grant", "DROP_AGE_OF_A_MAJORITY", "receipt_true"),
    Dropped("age-after-commit", "a voter states its age before it knows of the commit",
            "last-grant", "DROP_AGE_AFTER_COMMIT", "receipt_true"),
    Dropped("age-names", "a stated age names no condemnation, and outlives an acquittal",
            "storage-returns", "DROP_AGE_NAMES", "receipt_true"),
    Dropped("age-from-restart", "a restarted voter assumes that it has never granted",
            "last-grant", "DROP_AGE_FROM_RESTART", "receipt_true"),
    Dropped("reset-after-commit", "the watchdog's time may lie before the commit too",
            "last-grant-terms", "DROP_RESET_AFTER_COMMIT", "receipt_true"),
    Dropped("age-since-settled", "the wait may begin before the last change of voters",
            "last-grant-grow", "DROP_AGE_SINCE_SETTLED", "receipt_true"),
    Dropped("timeout-twice", "the wait has the watchdog's timeout once",
            "timeout", "DROP_TIMEOUT_TWICE", ONE_GUEST),
    Dropped("drift-in-wait", "the wait allows for no drift",
            "drift", "DROP_DRIFT", ONE_GUEST),
    Dropped("grants-name-session", "a grant of an earlier session counts",
            "restarts", "DROP_SESSION", ONE_GUEST),
    Dropped("relax-afterwards", "X uses its longer terms before they are committed",
            "terms", "DROP_RELAX_AFTERWARDS", ONE_GUEST),
    Dropped("tighten-first", "X uses its shorter terms only after they are committed",
            "terms", "DROP_TIGHTEN_FIRST", ONE_GUEST),
    Dropped("terms-frozen", "the terms of a condemned incarnation change, and with them the wait",
            "terms", "DROP_TERMS_FROZEN", ONE_GUEST),
    Dropped("feed-by-lease", "the watchdog is fed without a lease",
            "voters", "DROP_FEED_BY_LEASE", "ends_in_time"),
    Dropped("in-flight-counts", "a start under way does not count as a guest",
            "voters", "DROP_IN_FLIGHT_COUNTS", ONE_GUEST),
    Dropped("adopt", "a restarted daemon takes it that no guest runs",
            "restarts", "DROP_ADOPT", "ends_in_time"),
    Dropped("paused-counts", "a paused guest does not count",
            "migration", "DROP_PAUSED_COUNTS", ONE_GUEST),
    Dropped("keeper-holds-watchdog", "each start of the daemon opens, and so feeds, the watchdog",
            "restarts", "DROP_KEEPER_HOLDS_DOG", "ends_in_time"),
    Dropped("lease-keeps-its-end", "a restarted daemon inherits a whole lease",
            "inheritance", "DROP_LEASE_KEEPS_ITS_END", ONE_GUEST),
    Dropped("status-is-no-receipt", "a witness's `off` counts as the proof, though X may boot",
            "power-only", "DROP_STATUS_IS_NO_RECEIPT", ONE_GUEST),
    Dropped("lease-to-start", "X starts a guest without a lease",
            "voters", "DROP_LEASE_TO_START", ONE_GUEST),
    Dropped("owner-names-incarnation", "the owner is a node, of whatever incarnation",
            "reboots", "DROP_OWNER_NAMES_INCARNATION", ONE_GUEST),
    Dropped("release-is-durable", "X forgets that it released, and reads a stale entry",
            "migration", "DROP_RELEASE_IS_DURABLE", ONE_GUEST),
    Dropped("receipt-to-move", "a condemnation is enough to give the guest away",
            "voters", "DROP_RECEIPT_TO_MOVE", "ends_by_right"),
    Dropped("time-out-is-unknown", "a device that gives no answer counts as off",
            "power", "DROP_TIMEOUT_IS_UNKNOWN", ONE_GUEST),
    Dropped("condemn-first", "a device is asked when the condemnation is appended",
            "power", "DROP_CONDEMN_FIRST", "condemned_first"),
    Dropped("begun-first", "a device is asked before `fence_begun` is committed",
            "power", "DROP_BEGUN_FIRST", "condemned_first"),
    Dropped("no-late-acquittal", "an acquittal is accepted after `fence_begun`",
            "power", "DROP_NO_ACQUITTAL_AFTER_BEGUN", "condemned_first"),
    Dropped("answer-first", "an acquittal is accepted while a device is at work",
            "answers", "DROP_NO_ACQUITTAL_AFTER_BEGUN", "condemned_first"),
    Dropped("asked-once", "a device is asked again under an action that it has ended",
            "answers", "DROP_ASKED_ONCE", "condemned_first"),
    Dropped("receipt-names-incarnation", "`off` of an earlier incarnation counts for the next one",
            "power-only", "DROP_RECEIPT_NAMES_INCARNATION", ONE_GUEST),
    Dropped("rebooted-is-newer", "a new session of the daemon counts as a reboot",
            "restarts", "DROP_REBOOTED_IS_NEWER", ONE_GUEST),
    Dropped("cut-covers-the-disk", "a storage cut frees a guest whose disk lies elsewhere",
            "cut-elsewhere", "DROP_CUT_COVERS", ONE_GUEST),
    Dropped("same-machine", "a boot on another machine counts as a reboot",
            "clones", "DROP_SAME_MACHINE", ONE_GUEST),
    Dropped("release-to-move", "a migration that has arrived is enough to give the guest away",
            "migration", "DROP_RELEASE_TO_MOVE", "ends_by_right"),
    Dropped("migrate-paused", "libvirt resumes the guest at the destination",
            "migration", "DROP_MIGRATE_PAUSED", ONE_GUEST),
    Dropped("release-when-gone", "X releases a guest that is only paused",
            "migration", "DROP_RELEASE_WHEN_GONE", ONE_GUEST),
    Dropped("permit-is-for-one-start", "the target admits any start after a failed migration",
            "migration", "DROP_PERMIT_IS_FOR_ONE_START", ONE_GUEST),
    Dropped("writes-count", "the watchdog is fed once the guest's process is gone",
            "late-writes", "DROP_WRITES_COUNT", ONE_GUEST),
    Dropped("writes-are-noted", "a restart forgets the writes of a process that is gone",
            "late-writes", "DROP_WRITES_ARE_NOTED", ONE_GUEST),
    Dropped("release-when-drained", "X releases a guest whose last write is on its way",
            "late-writes", "DROP_RELEASE_WHEN_DRAINED", ONE_GUEST),
    Dropped("both-majorities", "new voters alone condemn before they are settled",
            "grow", "DROP_BOTH_MAJORITIES", ONE_GUEST),
    Dropped("switch-on-append", "grants name the new voters only when `settled` is committed",
            "grow", "DROP_SWITCH_ON_APPEND", ONE_GUEST),
    Dropped("grants-name-voters", "X counts all grants that name other voters than its own",
            "shrink", "DROP_GRANTS_NAME_VOTERS", "receipt_true"),
    Dropped("bridge-in-both", "a voter of only one set bridges a change",
            "shrink", "DROP_BRIDGE_IN_BOTH", "receipt_true"),
    Dropped("voters-only", "X counts itself although it is no voter",
            "witnesses", "DROP_VOTERS_ONLY", ONE_GUEST),
    Dropped("confirm-first", "a member repeats a cut by a state of any age",
            "unfencing", "DROP_CONFIRM_FIRST", "order_current"),
    Dropped("acquit-after-loss", "a node is acquitted before it has applied the loss of its guest",
            "unfencing", "DROP_ACQUIT_AFTER_LOSS", "loss_applied"),
    Dropped("lift-commits-first", "X lifts its cut without an entry",
            "unfencing", "DROP_LIFT_COMMITS_FIRST", ONE_GUEST),
    Dropped("lift-at-once", "X gives the order `on` long after its entry",
            "unfencing", "DROP_LIFT_AT_ONCE", ONE_GUEST),
    Dropped("lift-not-condemned", "a condemned X may lift its cut",
            "unfencing", "DROP_LIFT_NOT_CONDEMNED", ONE_GUEST),
    Dropped("lift-after-loss", "a request from before the loss still counts",
            "unfencing", "DROP_LIFT_AFTER_LOSS", ONE_GUEST),
    Dropped("lift-without-lost-guest", "X asks while the guest that it has lost still runs",
            "unfencing", "DROP_LIFT_WITHOUT_LOST_GUEST", ONE_GUEST),
    Dropped("idle-must-last", "X asks because it ran no guest at some earlier time",
            "unfencing", "DROP_IDLE_MUST_LAST", ONE_GUEST),
    Dropped("racing-cut-is-void", "a cut counts although X's order `on` is open",
            "unfencing", "DROP_RACING_CUT_IS_VOID", ONE_GUEST),
    Dropped("retry-must-expire", "the success of a second `on` closes the first one too",
            "unfencing", "DROP_RETRY_MUST_EXPIRE", ONE_GUEST),
    Dropped("old-machine-is-off", "another machine lifts X's cut while the old one may run",
            "unfencing", "DROP_OLD_MACHINE_IS_OFF", ONE_GUEST),
    Dropped("boot-after-order", "a new boot gets guests while an `off` is open",
            "takeover", "DROP_BOOT_AFTER_ORDER", "condemned_first"),
    Dropped("acquit-after-order", "an acquittal does not wait for an abandoned order",
            "takeover", "DROP_ACQUIT_AFTER_ORDER", "condemned_first"),
    Dropped("wait-has-confirmation", "that wait has only the device's timeout",
            "takeover", "DROP_WAIT_HAS_CONFIRMATION", "condemned_first"),
    Dropped("all-its-parts", "one feed of two completes a level",
            "levels", "DROP_ALL_ITS_PARTS", ONE_GUEST),
    Dropped("parts-are-read-again", "a feed counts that an earlier attempt has switched off",
            "levels", "DROP_PARTS_ARE_READ_AGAIN", ONE_GUEST),
    Dropped("panic-is-no-receipt", "a panic message frees the guest",
            "levels", "DROP_PANIC_IS_NO_RECEIPT", ONE_GUEST),
    Dropped("acquit-after-every-level", "an acquittal looks at the newest attempt only",
            "levels", "DROP_ACQUIT_AFTER_EVERY_LEVEL", "condemned_first"),
    Dropped("boot-after-every-level", "a new boot waits for the newest attempt only",
            "levels", "DROP_BOOT_AFTER_EVERY_LEVEL", "condemned_first"),
    Dropped("no-order-after-receipt", "a member gives an order long after the receipt",
            "levels", "DROP_NO_ORDER_AFTER_RECEIPT", "condemned_first"),
    Dropped("order-ends-late", "a receipt ends the open orders at once",
            "levels", "DROP_ORDER_ENDS_LATE", "condemned_first"),
    Dropped("power-on-is-open", "a host gets a guest while an order to power it on may still act",
            "power-on", "DROP_POWER_ON_IS_OPEN", ONE_GUEST),
    Dropped("power-on-is-fresh", "a member powers a host on long after the order",
            "power-on", "DROP_POWER_ON_IS_FRESH", ONE_GUEST),
    Dropped("on-needs-repair", "any `on` ends a contradiction",
            "wrong-device", "DROP_ON_NEEDS_REPAIR", "condemned_first"),
    Dropped("contradicted-gets-no-order", "a contradicted device is still run",
            "wrong-device", "DROP_CONTRADICTED_GETS_NO_ORDER", "condemned_first"),
    Dropped("contradicted-is-no-receipt", "the result of a running order counts",
            "wrong-device", "DROP_CONTRADICTED_IS_NO_RECEIPT", ONE_GUEST),
    Dropped("end-awaits-orders", "a contradiction ends before that result",
            "wrong-device", "DROP_END_AWAITS_ORDERS", ONE_GUEST),
    Dropped("cut-outlives-member", "`remove` counts as a proof",
            "successor", "DROP_CUT_OUTLIVES_MEMBER", ONE_GUEST),
    Dropped("invitation-ends-power", "the old BMC's `off` counts beside a successor",
            "successor", "DROP_INVITATION_ENDS_POWER", ONE_GUEST),
    Dropped("successor-has-booted", "the same hardware is a proof without a reboot",
            "successor", "DROP_SUCCESSOR_HAS_BOOTED", ONE_GUEST),
    Dropped("recovery-waits-longest", "the wait has the configured watchdog, not X's own",
            "recovery", "DROP_RECOVERY_WAITS_LONGEST", ONE_GUEST),
    Dropped("recovery-holds-all", "only the known guests of X wait",
            "recovery", "DROP_RECOVERY_HOLDS_ALL", ONE_GUEST),
    Dropped("start-is-recorded", "only the running guard knows of its start",
            "unbegun", "DROP_START_IS_RECORDED", ONE_GUEST),
    Dropped("permit-is-a-beginning", "X releases a guest that may still migrate in",
            "unbegun", "DROP_PERMIT_IS_A_BEGINNING", ONE_GUEST),
    Dropped("doubt-is-a-beginning", "a new guard releases before its first listing",
            "unbegun", "DROP_DOUBT_IS_A_BEGINNING", ONE_GUEST),
    Dropped("copy-follows-its-permit", "X takes an older copy for the permitted one",
            "unbegun", "DROP_COPY_FOLLOWS_ITS_PERMIT", ONE_GUEST),
    Dropped("ended-copy-is-checked", "X releases while an ended copy still writes",
            "unbegun", "DROP_ENDED_COPY_IS_CHECKED", ONE_GUEST),
    Dropped("restored-hears-all", "a copy asks only a majority, itself included",
            "restored", "DROP_RESTORED_HEARS_ALL", ONE_GUEST),
    Dropped("restored-knows-log", "a copy votes by its own log",
            "restored", "DROP_RESTORED_KNOWS_LOG", ONE_GUEST),
    Dropped("restored-knows-term", "a copy votes in a term that it has forgotten",
            "restored", "DROP_RESTORED_KNOWS_TERM", ONE_GUEST),
    Dropped("shared-before-start", "Y admits a migration before it is the co-owner",
            "handover", "DROP_SHARED_BEFORE_START", ONE_GUEST),
    Dropped("offer-is-recorded", "X offers the guest without a record, and reads a stale entry",
            "handover", "DROP_OFFER_IS_RECORDED", ONE_GUEST),
    Dropped("co-owner-records", "Y forgets its release, and admits the next migration",
            "handover", "DROP_CO_OWNER_RECORDS", ONE_GUEST),
    Dropped("admitted-counts", "Y releases a guest whose QEMU is about to start",
            "handover", "DROP_ADMITTED_COUNTS", ONE_GUEST),
    Dropped("recall-awaits-release", "X has the guest back without a release of Y",
            "handover", "DROP_RECALL_AWAITS_RELEASE", ONE_GUEST),
    Dropped("co-owner-inherits", "a third node needs a release or a receipt of X alone",
            "handover", "DROP_CO_OWNER_INHERITS", ONE_GUEST),
    Dropped("resume-needs-file", "Y's release or receipt is enough for X to resume the guest",
            "handover", "DROP_RESUME_NEEDS_FILE", "memory_current"),
    Dropped("resume-needs-release", "Y's guard resumes its copy as the co-owner",
            "handover", "DROP_RESUME_NEEDS_RELEASE", ONE_GUEST),
    Dropped("commit-before-waiving", "X stops enforcing its lease before it has committed that",
            "disarming", "DROP_COMMIT_BEFORE_WAIVING", ONE_GUEST),
    Dropped("wait-needs-enforcement", "the self-fence wait counts although X does not enforce",
            "disarming", "DROP_WAIT_NEEDS_ENFORCEMENT", ONE_GUEST),
    Dropped("enforce-before-commit", "X commits that it enforces before it does",
            "disarming", "DROP_ENFORCE_BEFORE_COMMIT", ONE_GUEST),
    Dropped("enforcement-is-noted", "a restarted daemon does not know that X enforces again",
            "disarming", "DROP_ENFORCEMENT_IS_NOTED", ONE_GUEST),
    Dropped("names-its-arming", "X's entry counts after a later `arm` or `disarm`",
            "disarming", "DROP_NAMES_ITS_ARMING", ONE_GUEST),
    Dropped("enforcement-frozen", "a condemned X may commit that it enforces",
            "disarming", "DROP_ENFORCEMENT_FROZEN", ONE_GUEST),
    Dropped("waive-when-caught-up", "a restarted daemon stops enforcing during its replay",
            "disarming", "DROP_WAIVE_WHEN_CAUGHT_UP", ONE_GUEST),
    Dropped("arm-is-durable", "X commits that it enforces before its disk has the `arm`",
            "disarming", "DROP_ARM_IS_DURABLE", ONE_GUEST),
    Dropped("too-old", "a copy counts although its request may be forgotten",
            "requests", "DROP_TOO_OLD", "at_most_once"),
    Dropped("snapshot-ends-request", "the asker repeats a request that a snapshot may have skipped",
            "requests", "DROP_SNAPSHOT_ENDS_REQUEST", "answer_true"),
    Dropped("refusal-is-committed", "a coordinator refuses by its own state",
            "requests", "DROP_REFUSAL_IS_COMMITTED", "answer_true"),
    Dropped("withdrawal-is-committed", "a request that is not in the log counts as withdrawn",
            "requests", "DROP_WITHDRAWAL_IS_COMMITTED", "answer_true"),
    Dropped("assume-device-true", "assumption: a device reports off what it did not switch off",
            "power", "BREAK_DEVICE_IS_TRUE", ONE_GUEST),
    Dropped("assume-no-suspend", "assumption: the machine is suspended, and its watchdog with it",
            "voters", "BREAK_NO_SUSPEND", ONE_GUEST),
)
