/* A disarmed cluster stops enforcing leases, and an armed one enforces them again.
 *
 * The ledger is a committed log here; inquest.pml has its replication and the arithmetic of the
 * wait. X owns the VM, and reads the log at any distance. Its daemon may crash, and then replays
 * the log as far as its disk has it. A request of X may commit at any later time. */
#define ENTRIES 8
#define ARMINGS 4

/* The committed state after each entry. `arming` counts the entries `arm` and `disarm`: even means armed. */
byte arming[ENTRIES + 1];
bit waived[ENTRIES + 1];    /* X has committed that it does not enforce */
byte last;
bit condemned;
bit freed;

/* X. */
byte applied;
byte durable;               /* its disk has the log up to here */
byte restored;              /* it had so much at the daemon's start */
bit enforces = 1;
bit noted = 1;              /* what the next daemon begins with */
bit lease = 1;
bit x_runs = 1;
byte restarts = 2;
/* Its requests on their way: the arming that each names, plus one. */
byte asks_waiver;
byte asks_enforcement;

bit lapsed;                 /* X has not enforced at some time since its condemnation */
bit waited;                 /* the lease and the watchdog of an enforcing node have run out */
bit y_runs;
bit one_guest = 1;

#define ARMED(at) (arming[at] % 2 == 0)

#ifdef DROP_NAMES_ITS_ARMING
#define IS_FRESH(asked) true
#else
#define IS_FRESH(asked) (asked == arming[last] + 1)
#endif
#ifdef DROP_ENFORCEMENT_FROZEN
#define NOT_CONDEMNED true
#else
#define NOT_CONDEMNED (!condemned)
#endif
#ifdef DROP_WAIT_NEEDS_ENFORCEMENT
#define WAIT_PROVES true
#else
#define WAIT_PROVES (!waived[last])
#endif
#ifdef DROP_COMMIT_BEFORE_WAIVING
#define HAS_WAIVED true
#else
#define HAS_WAIVED waived[applied]
#endif
#ifdef DROP_WAIVE_WHEN_CAUGHT_UP
#define CAUGHT_UP true
#else
#define CAUGHT_UP (applied >= restored)
#endif
#ifdef DROP_ENFORCE_BEFORE_COMMIT
#define HAS_BEGUN true
#else
#define HAS_BEGUN enforces
#endif
#ifdef DROP_ARM_IS_DURABLE
#define IS_DURABLE true
#else
#define IS_DURABLE (durable >= applied)
#endif

inline append(count, waiver) {
	arming[last + 1] = count;
	waived[last + 1] = waiver;
	last++
}

active proctype cluster() {
end:	do
	:: d_step { last < ENTRIES && arming[last] < ARMINGS -> append(arming[last] + 1, waived[last]) }
	:: d_step { asks_waiver && last < ENTRIES ->
		if :: IS_FRESH(asks_waiver) && NOT_CONDEMNED -> append(arming[last], 1) :: else fi;
		asks_waiver = 0 }
	:: d_step { asks_enforcement && last < ENTRIES ->
		if :: IS_FRESH(asks_enforcement) && NOT_CONDEMNED -> append(arming[last], 0) :: else fi;
		asks_enforcement = 0 }
	:: d_step { !condemned && ARMED(last) -> condemned = 1; lapsed = !enforces }
	/* The stopwatch runs out. The watchdog has reset X by then, if X has enforced all the while. */
	:: d_step { condemned && !waited -> waited = 1; lease = 0; if :: !lapsed -> x_runs = 0 :: else fi }
	:: d_step { waited && WAIT_PROVES && !freed -> freed = 1 }
	/* A power device needs no lease. */
	:: d_step { condemned && !freed -> x_runs = 0; lease = 0; freed = 1 }
	:: d_step { freed && !y_runs -> y_runs = 1; one_guest = !x_runs; assert(one_guest) } /* goal of disarming */
	od
}

active proctype x_node() {
end:	do
	:: d_step { applied < last -> applied++ }
	:: d_step { durable < applied -> durable = applied }
	:: d_step { lease -> lease = 0 }
	:: d_step { !lease && !condemned -> lease = 1 }
	:: d_step { !ARMED(applied) && !waived[applied] && !asks_waiver -> asks_waiver = arming[applied] + 1 }
	:: d_step { CAUGHT_UP && !ARMED(applied) && HAS_WAIVED && enforces ->
		noted = 0; enforces = 0; lapsed = condemned }
	:: d_step { CAUGHT_UP && ARMED(applied) && lease && !enforces ->
#ifndef DROP_ENFORCEMENT_IS_NOTED
		noted = 1;
#endif
		enforces = 1 }
	:: d_step { ARMED(applied) && waived[applied] && HAS_BEGUN && IS_DURABLE && !asks_enforcement ->
		asks_enforcement = arming[applied] + 1 }
	:: d_step { restarts -> restarts--; restored = durable; applied = 0; enforces = noted;
		lapsed = lapsed || (condemned && !enforces) }
	od
}
