/* A live migration from X to Y by a hypervisor that resumes the guest itself, as Proxmox VE does.
 *
 * The hypervisor's task asks Y's hook once, and no guard after that. It may die at any step, and its
 * order to resume the guest on Y may come at any later time. A person starts a second task.
 *
 * Each step of a guard reads only its record, its QEMU, and a committed state of any age. So a guard
 * or a daemon may die between any two steps. A receipt is true; inquest.pml has the proof. */
#define X 0
#define Y 1
#define Z 2
#define ENTRIES 6
#define TASKS 2

/* The committed state after each entry. An ownership is the index of its entry. */
byte last = 1;
byte owner[ENTRIES + 1];
byte ownership[ENTRIES + 1] = 1;
byte shared[ENTRIES + 1];  /* the entry that has made Y the co-owner; 0: none */
bit recalled[ENTRIES + 1];

/* The guards' records, and the requests that follow from them. A request may arrive at any time. */
byte offered;              /* X's ownership */
byte recall_of;
byte ended[3];
byte migrated;             /* X's release of that ownership says that the guest has left */

/* The world. STARTING: the hook has admitted a QEMU that does not exist yet. */
mtype = { OFF, STARTING, EMPTY, HALTED, RUNNING, IDLE, ASKS, COPIES, SWITCHED, RENAMED };
mtype qemu[3] = OFF;
bit is_outdated[3];        /* another QEMU has run since this one halted */
bit is_dead[3];
mtype task = IDLE;
byte tasks;
byte file = X;
bit resume_sent;

bit one_guest = 1;
bit memory_current = 1;

#define IS_OWNER(node, at) (owner[at] == node && ended[node] < ownership[at])
#define HAS_ROOM (last < ENTRIES)

#ifdef DROP_OFFER_IS_RECORDED
#define IS_ALONE(node, at) (!shared[at])
#else
#define IS_ALONE(node, at) (node != X || offered < ownership[at])
#endif
#ifdef DROP_SHARED_BEFORE_START
#define MAY_RECEIVE(at) (owner[at] == X)
#elif defined(DROP_CO_OWNER_RECORDS)
#define MAY_RECEIVE(at) (shared[at] && !recalled[at])
#else
#define MAY_RECEIVE(at) (shared[at] > ended[Y] && !recalled[at])
#endif
#ifdef DROP_ADMITTED_COUNTS
#define IS_GONE(node) (qemu[node] == OFF || qemu[node] == STARTING)
#else
#define IS_GONE(node) (qemu[node] == OFF)
#endif
#ifdef DROP_RESUME_NEEDS_FILE
#define HAS_STAYED (task == IDLE)
#else
#define HAS_STAYED (task == IDLE && file == X)
#endif
#ifdef DROP_RESUME_NEEDS_RELEASE
#define HAS_ARRIVED(at) (shared[at])
#else
#define HAS_ARRIVED(at) (IS_OWNER(Y, at) && migrated == ownership[at - 1])
#endif

inline execute(node) {
	qemu[node] = RUNNING;
	one_guest = ((qemu[X] == RUNNING) + (qemu[Y] == RUNNING) + (qemu[Z] == RUNNING) == 1);
	assert(one_guest);
	memory_current = !is_outdated[node];
	assert(memory_current);
	is_outdated[X] = (qemu[X] == HALTED);
	is_outdated[Y] = (qemu[Y] == HALTED)
}

/* The order to resume travels in a tunnel to that QEMU. */
inline stop(node) {
	qemu[node] = OFF;
	is_outdated[node] = 0;
	resume_sent = (resume_sent && node != Y)
}

inline assign(node) {
	last++;
	owner[last] = node;
	ownership[last] = last
}

inline share(since, is_recalled) {
	last++;
	ownership[last] = ownership[last - 1];
	shared[last] = since;
	recalled[last] = is_recalled
}

active proctype hypervisor() {
	qemu[X] = RUNNING;
end:	do
	:: d_step { task == IDLE && tasks < TASKS && qemu[X] == RUNNING && file == X -> task = ASKS; tasks++ }
	:: d_step { qemu[Y] == STARTING -> qemu[Y] = EMPTY }
	:: d_step { task == COPIES && qemu[X] == RUNNING && qemu[Y] == EMPTY ->
		qemu[X] = HALTED; qemu[Y] = HALTED; task = SWITCHED }
	:: d_step { task == SWITCHED && qemu[X] == HALTED -> execute(X); task = IDLE }  /* it rolls back */
	:: d_step { task == SWITCHED && file == X -> file = Y; task = RENAMED; resume_sent = (qemu[Y] == HALTED) }
	:: d_step { resume_sent && qemu[Y] == HALTED -> resume_sent = 0; execute(Y) }
	:: d_step { task != IDLE -> task = IDLE }
	/* A QEMU crashes, or the task or a guard ends it. */
	:: d_step { qemu[X] != OFF -> stop(X) }
	:: d_step { qemu[Y] != OFF -> stop(Y) }
	:: d_step { !is_dead[X] -> is_dead[X] = 1; stop(X); task = IDLE }
	:: d_step { !is_dead[Y] -> is_dead[Y] = 1; stop(Y) }
	od
}

/* Every start takes the VM's lock on its node, which a task holds on X. */
#define OWNER_STEPS(node) \
	:: d_step { at <= last && !is_dead[node] && IS_OWNER(node, at) && IS_ALONE(node, at) && \
		qemu[node] == OFF && (node != X || (task == IDLE && tasks > 0)) -> file = node; execute(node) } \
	:: d_step { at <= last && tasks > 0 && !is_dead[node] && IS_OWNER(node, at) && IS_GONE(node) -> \
		ended[node] = ownership[at]; migrated = (node == X && file == Y -> ownership[at] : migrated) }

/* All guards, as they act on the state after one entry. */
active [ENTRIES] proctype guards() {
	byte at = _pid;
end:	do
	OWNER_STEPS(X)
	OWNER_STEPS(Y)
	:: d_step { at <= last && owner[at] == Z && qemu[Z] == OFF -> file = Z; execute(Z) } /* goal of handover */
	:: d_step { at <= last && task == ASKS && IS_OWNER(X, at) && offered < ownership[at] -> offered = ownership[at] }
	:: d_step { at <= last && task == ASKS && !is_dead[Y] && qemu[Y] == OFF && MAY_RECEIVE(at) ->
		qemu[Y] = STARTING; task = COPIES }
	:: d_step { at <= last && recalled[at] && shared[at] > ended[Y] && IS_GONE(Y) -> ended[Y] = shared[at] }
	:: d_step { at <= last && IS_OWNER(X, at) && IS_ALONE(X, at) && qemu[X] == HALTED && HAS_STAYED -> execute(X) }
	:: d_step { at <= last && qemu[Y] == HALTED && HAS_ARRIVED(at) -> execute(Y) }
	od
}

active proctype ledger() {
end:	do
	:: d_step { recall_of < offered && qemu[X] != OFF && task == IDLE -> recall_of = offered }
	:: d_step { HAS_ROOM && offered == ownership[last] && !shared[last] -> share(last, 0) }
	:: d_step { HAS_ROOM && recall_of == ownership[last] && !shared[last] -> assign(X) }
	:: d_step { HAS_ROOM && recall_of == ownership[last] && shared[last] && !recalled[last] ->
#ifdef DROP_RECALL_AWAITS_RELEASE
		assign(X)
#else
		share(shared[last - 1], 1)
#endif
	}
	:: d_step { HAS_ROOM && shared[last] && (ended[Y] == shared[last] || is_dead[Y]) -> assign(X) }
	:: d_step { HAS_ROOM && owner[last] < Z && (ended[owner[last]] == ownership[last] || is_dead[owner[last]]) ->
#ifdef DROP_CO_OWNER_INHERITS
		assign(Z)
#else
		assign((shared[last - 1] -> Y : Z))
#endif
	}
	od
}
