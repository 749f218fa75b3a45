/* Y recovers the quorum alone. On X, the administrator has only stopped inquestd, so the guest runs
 * until X's lease and watchdog end it. X's watchdog may be slower than the configured one. Y's
 * ledger may be too old to know that X owns the guest. */
#define CONFIGURED 2
#define COMMITTED 3

#ifdef DROP_RECOVERY_WAITS_LONGEST
#define WAIT CONFIGURED
#else
#define WAIT COMMITTED
#endif
#ifdef DROP_RECOVERY_HOLDS_ALL
#define IS_HELD knows_owner
#else
#define IS_HELD true
#endif

bit recovered;
bit knows_owner = 1;
byte waited;
byte x_runs_for = COMMITTED;

bit one_guest = 1;

active proctype cluster() {
	do
	:: d_step { !recovered -> knows_owner = 0 }
	:: d_step { !recovered -> recovered = 1 }
	:: d_step { waited < WAIT -> waited = waited + recovered;
		x_runs_for = (x_runs_for > 0 -> x_runs_for - 1 : 0) }
	:: d_step { waited = 0 } /* Y's daemon restarts */
	:: d_step { recovered && (!IS_HELD || waited >= WAIT) -> /* goal of recovery */
		one_guest = (x_runs_for == 0); assert(one_guest) }
	od
}
