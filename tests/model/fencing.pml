/* The coordinator: condemns, acquits, fences, moves the guest, changes the voters. */
#define LEADS (leader != NOBODY && ALIVE(leader) && tail[leader] == 0 && held[leader] == entries \
	&& known[leader] == entries && entries < ENTRIES)

/* The owner that is a node X, and the condemnation of it. */
#define OWNER_X (NOW.owner == 1 || NOW.owner == 2)
#define IN_FORCE (OWNER_X && NOW.condemned[NOW.owner] != 0)
#define HAS_RECEIPT(i) ((NOW.receipts & BIT(i)) != 0)

#ifdef DROP_WATCH_NAMES
#define WAITED(c) (watch_of[leader] && watch[leader] >= WAIT(leader))
#elif defined(DROP_WATCH_ON_COMMIT)
#define WAITED(c) (watch_of[leader] && watch[leader] >= WAIT(leader))
#else
#define WAITED(c) (watch_of[leader] == (c) && watch[leader] >= WAIT(leader))
#endif
/* The wait from the last grant: the coordinator and a majority have stated it. The watchdog's part of the wait
 * still follows the commit, because X may have fed it by longer terms until then. */
#ifdef DROP_AGE_NAMES
#define HAS_STATED(v, c) (stated[v] != 0)
#else
#define HAS_STATED(v, c) (stated[v] == (c))
#endif
#define STATED(v, c) ((v) < NODES && ((NOW.stage -> NEW_VOTERS : OLD_VOTERS) & BIT(v)) && HAS_STATED((v) % NODES, c))
#define VOTES(v) (((NOW.stage -> NEW_VOTERS : OLD_VOTERS) & BIT(v)) != 0)
#ifdef DROP_AGE_OF_A_MAJORITY
#define ENOUGH_STATED(c) true
#else
#define ENOUGH_STATED(c) (2 * (STATED(1, c) + STATED(2, c) + STATED(3, c)) > VOTES(0) + VOTES(1) + VOTES(2) + VOTES(3))
#endif
#ifdef DROP_AGE_SINCE_SETTLED
#define VOTERS_ARE_OLD true
#else
#define VOTERS_ARE_OLD (NOW.stage != 1 && settled_age >= WAIT(leader))
#endif
#ifdef DROP_RESET_AFTER_COMMIT
#define RESET_WAITED(c) true
#else
/* T_wd from a look at the lease in the very tick of the commit. */
#define RESET_WAITED(c) (watch_of[leader] == (c) && watch[leader] >= 1 + DOG_MAX + WAIT_DRIFT)
#endif
#define WAITED_FROM_GRANT(c) (HAS_STATED(leader, c) && ENOUGH_STATED(c) && VOTERS_ARE_OLD && RESET_WAITED(c))
#ifdef DROP_TIMEOUT_IS_UNKNOWN
#define SAYS_OFF(i) (asked || seen_off >= (i))
#elif defined(DROP_STATUS_IS_NO_RECEIPT)
#define SAYS_OFF(i) (witnessed || seen_off >= (i))
#elif defined(DROP_RECEIPT_NAMES_INCARNATION)
#define SAYS_OFF(i) (seen_off != 0)
#else
#define SAYS_OFF(i) (seen_off >= (i))
#endif
#ifdef DROP_REBOOTED_IS_NEWER
#define REBOOTED(i) (X_ACTS && (incarnation > (i) || restarts_left < RESTARTS))
#elif defined(DROP_SAME_MACHINE)
#define REBOOTED(i) (cloned || (X_ACTS && incarnation > (i)))
#else
#define REBOOTED(i) (X_ACTS && incarnation > (i))
#endif
/* A storage device proves something of a guest whose disk it covers, and of no other. */
#if defined(CUTS) && !defined(DROP_CUT_COVERS)
#define PROVES COVERED
#else
#define PROVES true
#endif
#ifdef DROP_RECEIPT_TO_MOVE
#define MAY_MOVE (NOW.owner == FREE || IN_FORCE)
#elif defined(DROP_RELEASE_TO_MOVE)
#define MAY_MOVE (NOW.owner == FREE || (OWNER_X && HAS_RECEIPT(NOW.owner)) || copy == PAUSED)
#else
#define MAY_MOVE (NOW.owner == FREE || (OWNER_X && HAS_RECEIPT(NOW.owner)))
#endif
#ifdef DROP_TERMS_FROZEN
#define TERMS_FREE true
#else
#define TERMS_FREE (!NOW.condemned[1])
#endif
#ifdef DROP_TIGHTEN_FIRST
#define TIGHTENED relaxed
#else
#define TIGHTENED (tightening && !relaxed)
#endif
/* Not while a device may still be at work; its failure counts when it is committed. */
#ifdef DROP_NO_ACQUITTAL_AFTER_BEGUN
#define ACQUITTABLE true
#else
#define ACQUITTABLE (NOW.begun != NOW.condemned[1] || NOW.failed)
#endif
#define BEGINS (NOW.begun != NOW.condemned[NOW.owner] || NOW.failed)
#ifdef DROP_ASKED_ONCE
#define UNASKED true
#else
#define UNASKED (!answered)
#endif

/* A condemnation may come at any time, also while X holds its lease. So the model covers every cause:
 * silence, a lease that is not renewed, lost storage, a panic message, and a device that reports "off"
 * before the condemnation, truly or not. */
proctype coordinator() {
	do
	:: d_step { LEADS && NOW.owner == 1 && !NOW.condemned[1] && !HAS_RECEIPT(1) -> propose(CONDEMN) }
	:: d_step { LEADS && NOW.owner == 2 && !NOW.condemned[2] && !HAS_RECEIPT(2) -> propose(CONDEMN + 1) }
#ifdef ACQUITS
	:: d_step { LEADS && NOW.owner == 1 && NOW.condemned[1] && !HAS_RECEIPT(1) && ACQUITTABLE &&
		up[0] && incarnation == 1 -> propose(ACQUIT) }
#endif
#ifdef FROM_GRANT
	:: d_step { LEADS && IN_FORCE && !HAS_RECEIPT(NOW.owner) && WAITED_FROM_GRANT(NOW.condemned[NOW.owner]) ->
		propose(RECEIPT - 1 + NOW.owner) }
#elif !defined(NO_SELF_FENCE)
	:: d_step { LEADS && IN_FORCE && !HAS_RECEIPT(NOW.owner) && WAITED(NOW.condemned[NOW.owner]) ->
		propose(RECEIPT - 1 + NOW.owner) }
#endif
#ifdef POWER
	:: d_step { LEADS && IN_FORCE && !HAS_RECEIPT(NOW.owner) && PROVES && SAYS_OFF(NOW.owner) ->
		propose(RECEIPT - 1 + NOW.owner) }
#endif
	:: d_step { LEADS && OWNER_X && !HAS_RECEIPT(NOW.owner) && REBOOTED(NOW.owner) ->
		propose(RECEIPT - 1 + NOW.owner) }
	:: d_step { LEADS && MAY_MOVE && NOW.owner != OWNER_Y -> propose(GIVE_Y) }
	:: d_step { LEADS && MAY_MOVE && NOW.owner != OWNER_Y && NOW.owner != 2 && incarnation == 2 && up[0] &&
		!NOW.condemned[2] -> propose(GIVE_X2) }
#ifdef RELEASES
	:: d_step { LEADS && NOW.owner == 1 && released -> propose(RELEASE) }
#endif
#ifdef CHANGES_VOTERS
	:: d_step { LEADS && NOW.stage == 0 -> propose(CHANGE) }
#ifndef NEVER_SETTLED
	:: d_step { LEADS && NOW.stage == 1 -> propose(SETTLED) }
#endif
#endif
#ifdef TWO_TERMS
	:: d_step { LEADS && TERMS_FREE && NOW.long_terms && TIGHTENED -> propose(TIGHTEN) }
	:: d_step { LEADS && TERMS_FREE && !NOW.long_terms && !tightening -> propose(RELAX) }
#endif
	od
}

#ifdef POWER
#ifdef DROP_CONDEMN_FIRST
#define MAY_ASK (leader != NOBODY && ALIVE(leader) && (IN_FORCE || tail[leader] == CONDEMN))
#elif defined(DROP_BEGUN_FIRST)
#define MAY_ASK (LEADS && IN_FORCE && !HAS_RECEIPT(NOW.owner))
#else
#define MAY_ASK (LEADS && IN_FORCE && !HAS_RECEIPT(NOW.owner) && NOW.begun == NOW.condemned[NOW.owner])
#endif

/* Invariant 3: a device acts only under a committed condemnation that has not been withdrawn. */
inline check_condemned() {
	condemned_first = (NOW.condemned[1] || NOW.condemned[2]);
	assert(condemned_first)
}

/* The device: it acts late, or not at all; whoever asked may be gone by then. */
proctype device() {
	do
	:: d_step { LEADS && IN_FORCE && !HAS_RECEIPT(NOW.owner) && BEGINS && !asked ->
		propose(BEGUN) }
	:: d_step { MAY_ASK && !asked && UNASKED && seen_off < incarnation -> asked = 1; check_condemned() }
	:: d_step { asked ->
		asked = 0; check_condemned(); seen_off = incarnation;
#ifdef CUTS
		cut = 1 }
#else
		if :: up[0] -> x_down() :: else fi }
#endif
	:: d_step { asked -> asked = 0 }
#ifdef DROP_STATUS_IS_NO_RECEIPT
	:: d_step { !up[0] && !witnessed -> witnessed = 1 }
#endif
#ifdef ANSWERS
	/* It says that it failed, or nothing in time; the action ends by that, and what it is told late is
	 * no answer any more, whatever becomes of X. */
	:: d_step { asked -> asked = 0; answered = 1; pending = 1 }
	:: d_step { LEADS && IN_FORCE && NOW.begun == NOW.condemned[NOW.owner] && !NOW.failed && answered ->
		propose(FAILED) }
	:: d_step { pending -> pending = 0; if :: up[0] -> x_down() :: else fi }
	:: d_step { pending -> pending = 0 }
#endif
#ifdef BREAK_DEVICE_IS_TRUE
	:: d_step { asked -> asked = 0; seen_off = incarnation }
#endif
	od
}
#endif
