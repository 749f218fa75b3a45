/* X is cut off from its storage, and still runs the guest that Y has taken over. X is removed, and
 * a successor gets its name. The successor may take over the address of X's BMC, and it may be the
 * same hardware, with or without a reboot. Its unfencing lifts the cut for both. */
#define WAIT 2

bit removed;
bit unproven;
bit invited;
byte waited;

bit x_runs = 1;
bit bmc_moved;
bit same_hardware;

bit one_guest = 1;

#ifdef DROP_CUT_OUTLIVES_MEMBER
#define KEPT 0
#else
#define KEPT 1
#endif
#ifdef DROP_INVITATION_ENDS_POWER
#define BMC_COUNTS true
#else
#define BMC_COUNTS (!invited)
#endif
#ifdef DROP_SUCCESSOR_HAS_BOOTED
#define NEW_KERNEL true
#else
#define NEW_KERNEL (!x_runs)
#endif

active proctype cluster() {
	do
	:: d_step { waited < WAIT -> waited++; x_runs = (x_runs && waited < WAIT) }
	:: d_step { x_runs = 0 }
	:: d_step { !removed -> removed = 1; unproven = KEPT }
	:: d_step { removed -> invited = 1 }
	:: d_step { invited -> bmc_moved = 1 }
	:: d_step { invited -> same_hardware = 1 }
	:: d_step { waited >= WAIT -> unproven = 0 }
	:: d_step { BMC_COUNTS && (bmc_moved || !x_runs) -> unproven = 0 }
	:: d_step { same_hardware && NEW_KERNEL -> unproven = 0 }
	:: d_step { invited && !unproven -> one_guest = !x_runs; /* goal of successor */
		assert(one_guest) }
	od
}
