/* X owns a guest that it cannot start, and gives it to Y although its storage hangs. That is safe
 * only while X knows that nothing of the guest writes there, or ever will.
 * A start that was requested, and a migration that was permitted, may take effect at any time.
 * A permit creates one copy at most, so it stops counting once X has listed that copy. */

bit owns;      /* until then X is the target of migrations */
bit recorded;  /* on X's disk: the guest may run here */
bit requested; /* a start is on its way to the hypervisor */
bit remembers; /* the running guard has made that request */
bit unused;    /* the hook may still admit a migration */
bit admitted;  /* a migration may still create a copy */
bit permitted; /* the running guard awaits that copy */
bit process;   /* on X */
bit writes;    /* of that process, which outlive it */
bit asked;     /* a listing is on its way */
bit shows;     /* it has the process */
bit is_newer;  /* the guard has asked for it after the last answer to the hook */
bit listed;    /* the running guard has had a listing */
bit seen;      /* that listing shows the process */
bit unchecked; /* X has known a process, and no check of its writes has passed since */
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
#ifdef DROP_COPY_FOLLOWS_ITS_PERMIT
#define IS_PERMITTED_COPY shows
#else
#define IS_PERMITTED_COPY (shows && is_newer && !unused)
#endif
#ifdef DROP_ENDED_COPY_IS_CHECKED
#define NO_WRITES true
#else
#define NO_WRITES (!unchecked)
#endif

active proctype cluster() {
	do
	:: d_step { !owns -> unused = 1; permitted = 1; is_newer = 0 }
	/* The hypervisor runs one process of a guest at a time. */
	:: d_step { !owns && unused && !process -> unused = 0; admitted = 1; is_newer = 0 }
	:: d_step { admitted -> admitted = 0; process = 1; writes = 1 }
	:: d_step { owns = 1 }
	:: d_step { owns && !released -> recorded = 1 }
	:: d_step { recorded && !released -> requested = 1; remembers = 1 }
	:: d_step { requested -> process = 1; writes = 1 }
	:: d_step { process = 0 }
	:: d_step { !process -> writes = 0 }
	:: d_step { !asked -> asked = 1; shows = process; is_newer = 1 }
	:: d_step { asked -> asked = 0; listed = 1; seen = shows; unchecked = unchecked || shows;
		permitted = permitted && !IS_PERMITTED_COPY }
	:: d_step { listed && !seen && !writes -> unchecked = 0 }
	/* The guard restarts. The hook admits nothing by a permit of the old one. The new one finds
	 * the writers that have ended, and the model assumes that none ends before its first listing. */
	:: d_step { remembers = 0; unused = 0; admitted = 0; permitted = 0; listed = 0; seen = 0;
		unchecked = writes && !process; asked = 1; shows = process }
	:: d_step { owns && NO_START && NO_PERMIT && NO_COPY && NO_WRITES -> released = 1 }
	:: d_step { released -> y_runs = 1 }
	:: d_step { y_runs -> one_guest = !writes; /* goal of unbegun */
		assert(one_guest) }
	od
}
