/* A QEMU on X that no guard has started: a domain that is not guarded yet, or that of a backup,
 * whose guest a person may resume without a hook. Y guards the guest as stopped, and starts it.
 * X may fall silent at any time. It reads the ledger late, or never. */

bit guarded;   /* in the ledger */
bit x_on = 1;
bit current;   /* X has applied the entry of its boot */
bit listed;    /* X's hook knows that the guest is guarded */
bit runs;      /* the guest, on X */
bit backup;    /* its paused QEMU, on X */
bit claimed;   /* in the ledger: X owns the guest */
bit y_runs;

bit one_guest = 1;

#ifdef DROP_BOOT_HOLDS_DOMAINS
#define MAY_START (!listed)
#else
#define MAY_START (current && !listed)
#endif
/* X's answer and the entry are one step: a start between them is a person's own second copy. */
#ifdef DROP_STOP_IS_CONFIRMED
#define IS_CONFIRMED true
#else
#define IS_CONFIRMED (!x_on || (current && !runs))
#endif
#ifdef DROP_BACKUP_HAS_OWNER
#define MAY_BACK_UP (!y_runs)
#else
#define MAY_BACK_UP claimed
#endif

active proctype cluster() {
	do
	:: d_step { x_on -> x_on = 0; current = 0; runs = 0; backup = 0 }
	:: d_step { x_on = 1 }
	:: d_step { x_on -> current = 1; listed = guarded }
	:: d_step { x_on && MAY_START -> runs = 1 }
	:: d_step { runs = 0; backup = 0 }
	:: d_step { !guarded && IS_CONFIRMED -> guarded = 1; listed = current }
	:: d_step { guarded && current && !y_runs -> claimed = 1 }
	:: d_step { listed && current && MAY_BACK_UP -> backup = 1 }
	:: d_step { backup -> runs = 1 }
	/* A release or a receipt, as in the main model. */
	:: d_step { claimed && !backup && !runs -> claimed = 0 }
	:: d_step { guarded && !claimed -> y_runs = 1 }
	:: d_step { y_runs -> one_guest = !runs; /* goal of unowned */
		assert(one_guest) }
	od
}
