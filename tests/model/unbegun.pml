/* X owns a guest that it cannot start, and gives it to Y without any check of its storage, which
 * hangs. That is safe only while X knows that nothing of the guest has begun under this ownership.
 * A start that was requested, and a migration that was permitted, may take effect at any time. */

bit recorded;  /* on X's disk: the guest may run here */
bit requested; /* a start is on its way to the hypervisor */
bit remembers; /* the running guard has made that request */
bit permitted; /* a migration of the former owner may still create a copy */
bit process;   /* on X, and it may write */
bit listed;    /* the running guard has had a listing */
bit seen;      /* that listing shows the process */
bit released;
bit y_runs;

bit one_guest = 1;

#ifdef DROP_START_IS_RECORDED
#define NO_START (!remembers)
#else
#define NO_START (!recorded)
#endif
#ifdef DROP_PERMIT_IS_A_BEGINNING
#define NO_PERMIT true
#else
#define NO_PERMIT (!permitted)
#endif
#ifdef DROP_DOUBT_IS_A_BEGINNING
#define NO_COPY (!seen)
#else
#define NO_COPY (listed && !seen)
#endif

active proctype cluster() {
	if :: permitted = 1 :: skip fi;
	do
	:: d_step { !released -> recorded = 1 }
	:: d_step { recorded && !released -> requested = 1; remembers = 1 }
	:: d_step { requested || permitted -> process = 1 }
	:: d_step { listed = 1; seen = process }
	/* The guard restarts. The hook admits nothing by a permit of the old one. */
	:: d_step { remembers = 0; permitted = 0; listed = 0; seen = 0 }
	:: d_step { NO_START && NO_PERMIT && NO_COPY -> released = 1 }
	:: d_step { released -> y_runs = 1 }
	:: d_step { y_runs -> one_guest = !process; /* goal of unbegun */
		assert(one_guest) }
	od
}
