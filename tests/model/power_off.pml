/* When a power device's "off" counts. The device is of one kind for the whole search.
 *
 * X runs the guest, and its networks may fail for a moment. Z is another member. No rule helps once
 * X has been silent for condemn_after and the device says "off" without switching anything, so only
 * a device that switches sees that much silence. */
mtype = {
	RIGHT,
	SAYS_OFF,	/* X's own BMC, which says "off" and still obeys */
	DEAF,		/* it says "off" and switches nothing; it has no identity */
	SWAPPED		/* it switches Z */
};
mtype kind;
bit x_on = 1, z_on = 1;
bit cut;		/* X is silent */
bit stays_heard;
bit long_silence;	/* for condemn_after */

bit condemned, early;	/* early: by the device's "off" */
bit ordered, answered, identified;
bit z_watched;		/* Z was heard before the order */
bit doubted;		/* Z fell silent at an order */
bit waited;		/* a path limit since the answer */
bit z_heard = 1;
bit receipt, y_runs;
byte attempts;

bit one_guest = 1;

#define SILENT (cut || !x_on)
#define STATUS_OFF (kind == RIGHT -> !x_on : (kind == SWAPPED -> !z_on : true))

#ifdef DROP_OFF_NEEDS_SILENCE
#define TARGET_IS_SILENT true
#else
#define TARGET_IS_SILENT SILENT
#endif
#ifdef DROP_OFF_WAITS_A_PATH_LIMIT
#define HAS_WAITED true
#else
#define HAS_WAITED waited
#endif
#ifdef DROP_REASON_IS_NO_PROOF
#define IS_PROOF true
#else
#define IS_PROOF (!early || identified || long_silence)
#endif
#ifdef DROP_OWN_BMC_GETS_THE_ORDER
#define FORCES false
#else
#define FORCES early
#endif
#ifdef DROP_TAKEOVER_KEEPS_THE_WATCH
#define STILL_WATCHED 0
#else
#define STILL_WATCHED z_watched
#endif
#ifdef DROP_DOUBT_OUTLASTS_RETRIES
#define MAY_ORDER true
#else
#define MAY_ORDER (!doubted)
#endif
#ifdef DROP_DOUBT_STAYS_WITH_THE_OUTLET
#define AFTER_PUSH 0
#else
#define AFTER_PUSH doubted
#endif

active proctype cluster() {
	if :: kind = RIGHT :: kind = SAYS_OFF :: kind = DEAF :: kind = SWAPPED fi;
	do
	:: d_step { !long_silence && !stays_heard -> cut = !cut }
	:: d_step { kind == RIGHT -> x_on = 0 }
	:: d_step { SILENT && (kind == RIGHT || kind == SWAPPED) -> long_silence = 1 }
	:: d_step { z_heard = z_on }
	:: d_step { !condemned && long_silence -> condemned = 1 }
	:: d_step { !condemned && SILENT && STATUS_OFF -> condemned = 1; early = 1 }
	/* A node that has lost its storage is condemned, and stays heard. */
	:: d_step { !condemned && !SILENT -> condemned = 1; stays_heard = 1 }
	/* A new attempt, also of a new coordinator while the last answer is lost. */
	:: d_step { condemned && !receipt && !ordered && MAY_ORDER && attempts < 3 ->
		attempts++; ordered = 1; answered = 0; waited = 0; z_watched = (STILL_WATCHED || z_heard) }
	/* The agent sends nothing to a device that says "off". */
	:: d_step { ordered ->
		ordered = 0; answered = 1; identified = (early && (kind == RIGHT || kind == SAYS_OFF));
		if
		:: kind == RIGHT || (kind == SAYS_OFF && FORCES) -> x_on = 0
		:: kind == SWAPPED -> z_on = 0
		:: else
		fi }
	:: d_step { answered -> waited = 1; z_heard = z_on }
	:: d_step { answered && HAS_WAITED && z_watched && !z_heard ->
		doubted = 1; answered = 0; z_watched = 0 }
	:: d_step { answered && HAS_WAITED && !(z_watched && !z_heard) && TARGET_IS_SILENT && IS_PROOF ->
		receipt = 1 }
	/* `config push` drops the device and adds it again, or the member is replaced. */
	:: d_step { doubted = AFTER_PUSH }
	:: d_step { receipt && !y_runs -> y_runs = 1; /* goal of power-off */
		one_guest = !x_on; assert(one_guest) }
	od
}
