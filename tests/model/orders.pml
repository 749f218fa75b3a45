/* Orders that change a device: a cut and its repetition, unfencing, a power-off that is taken over.
 *
 * The ledger is one committed state here; inquest.pml has its replication. A member acts on a copy
 * of any age. X owns the guest and may be cut off from its storage, Y takes the guest over, and Z
 * runs the devices. A device carries out an order within TIMEOUT ticks, or never. */
#define CONFIRM 1
#define TIMEOUT 1
#ifdef DROP_WAIT_HAS_CONFIRMATION
#define LIFETIME (TIMEOUT + 1)
#else
#define LIFETIME (CONFIRM + TIMEOUT + 1)
#endif
/* A stopwatch that has run out, or does not run. */
#define LONG_AGO 4

#define NO_ATTEMPT 0
#define OPEN 1
#define REPLACED 2
#define ENDED 3

/* Committed. */
bit condemned;
byte condemnations;
byte attempt;
bit races;      /* the attempt began while X was unfencing itself */
bit counted;    /* the cluster counts on the cut */
bit lost;       /* and has taken the guest from X */
bit acquitted_after_loss;
bit unfencing;
byte unfencing_age = LONG_AGO;
byte abandoned_age = LONG_AGO;
bit repeats;    /* the open unfencing has replaced another */
bit held;       /* X has booted, and gets no guest before an open "off" has expired */

/* The world. */
bit cut;
bit cut_answered;
bit x_runs = 1;
bit y_runs;
bit x_off;                  /* a person has switched X's machine off, and confirmed that */
byte on_age = LONG_AGO;     /* of X's order "on" */
byte older_age = LONG_AGO;  /* of one that it gave before */
bit on_is_newest;           /* that order belongs to the open unfencing */
bit on_succeeded;
byte off_age = LONG_AGO;    /* of Z's order "off" */
byte reason_age = LONG_AGO; /* since the cluster last counted on the cut */

/* What X and Z believe. */
bit x_knows_loss;
bit x_knows_acquittal;
bit x_asks;
bit x_applied;              /* its request says that it has applied the acquittal */
bit x_may_lift;
byte x_asked_age = LONG_AGO;
bit z_believes;
byte z_confirmed_age = LONG_AGO;

bit one_guest = 1;
bit condemned_first = 1;
bit order_current = 1;
bit loss_applied = 1;

#define AGE(age) age = (age < LONG_AGO -> age + 1 : age)

inline check_one_guest() {
	one_guest = !(x_runs && y_runs && !cut);
	assert(one_guest)
}

active proctype clock() {
	do
	:: d_step { AGE(unfencing_age); AGE(abandoned_age); AGE(on_age); AGE(off_age); AGE(x_asked_age);
		AGE(older_age); AGE(z_confirmed_age); if :: counted -> reason_age = 0 :: else -> AGE(reason_age) fi }
	od
}

#ifdef DROP_ACQUIT_AFTER_LOSS
#define KNOWS_ITS_LOSS true
#else
#define KNOWS_ITS_LOSS (!lost || x_knows_loss)
#endif
#ifdef DROP_ACQUIT_AFTER_ORDER
#define NO_ORDER_LEFT true
#else
#define NO_ORDER_LEFT (abandoned_age >= LIFETIME)
#endif
#ifdef DROP_LIFT_NOT_CONDEMNED
#define NOT_CONDEMNED true
#else
#define NOT_CONDEMNED (!condemned)
#endif
#ifdef DROP_LIFT_AFTER_LOSS
#define HAS_APPLIED true
#else
#define HAS_APPLIED (!acquitted_after_loss || x_applied)
#endif
#ifdef DROP_RACING_CUT_IS_VOID
#define CUT_COUNTS true
#else
#define CUT_COUNTS (!races)
#endif
#ifdef DROP_RETRY_MUST_EXPIRE
#define SUCCESS_ENDS_IT true
#else
#define SUCCESS_ENDS_IT (!repeats)
#endif
#ifdef DROP_BOOT_AFTER_ORDER
#define ORDER_IS_OPEN false
#else
#define ORDER_IS_OPEN (attempt == OPEN || abandoned_age < LIFETIME)
#endif

active proctype coordinator() {
	do
	:: d_step { !condemned && condemnations < 2 && !lost ->
		condemned = 1; condemnations++; attempt = NO_ATTEMPT }
	/* Also after a cut that counts: it has not covered all guests, or its receipt is taken back. */
	:: d_step { condemned && (attempt == NO_ATTEMPT || attempt == ENDED) ->
		attempt = OPEN; races = unfencing; cut_answered = 0 }
	:: d_step { condemned && (attempt == NO_ATTEMPT || attempt == ENDED) && KNOWS_ITS_LOSS &&
		NO_ORDER_LEFT ->
		loss_applied = (!lost || x_knows_loss); assert(loss_applied);
		condemned = 0; acquitted_after_loss = lost;
		if :: counted -> reason_age = 0 :: else fi; counted = 0 }
#ifdef TAKEOVER
	:: d_step { attempt == OPEN -> attempt = REPLACED; abandoned_age = 0 }
	:: d_step { attempt == REPLACED -> attempt = ENDED }
	:: d_step { condemned -> condemned = 0;
		if :: ORDER_IS_OPEN -> held = 1; abandoned_age = 0 :: else fi; attempt = NO_ATTEMPT }
	:: d_step { held && abandoned_age >= LIFETIME -> held = 0 }
#else
	:: d_step { attempt == OPEN && cut_answered ->
		attempt = ENDED; if :: CUT_COUNTS -> counted = 1; lost = 1 :: else fi }
	:: d_step { x_asks -> x_asks = 0;
		if :: NOT_CONDEMNED && HAS_APPLIED -> repeats = unfencing; unfencing = 1; unfencing_age = 0;
			x_may_lift = 1; on_is_newest = 0; on_succeeded = 0
		:: else fi }
	:: d_step { unfencing && unfencing_age >= LIFETIME -> unfencing = 0 }
	:: d_step { unfencing && on_succeeded && SUCCESS_ENDS_IT -> unfencing = 0 }
#endif
	od
}

#ifdef DROP_CONFIRM_FIRST
#define Z_MAY_ORDER z_believes
#else
#define Z_MAY_ORDER (z_believes && z_confirmed_age <= CONFIRM)
#endif

#ifdef TAKEOVER
/* Z is chosen to switch X off, and may be lost at any step. */
active proctype z_node() {
	do
	:: d_step { z_believes = (attempt == OPEN); z_confirmed_age = 0 }
	:: d_step { Z_MAY_ORDER -> z_believes = 0; off_age = 0 }
	:: d_step { off_age <= TIMEOUT -> off_age = LONG_AGO;
		condemned_first = (condemned || held); assert(condemned_first) } /* goal of takeover */
	od
}
#else
/* Z cuts X off, and repeats that. */
active proctype z_node() {
	do
	:: d_step { attempt == OPEN && !cut_answered -> cut = 1; cut_answered = 1 }
	:: d_step { z_believes = counted; z_confirmed_age = 0 }
	:: d_step { Z_MAY_ORDER -> cut = 1;
		order_current = (counted || reason_age <= CONFIRM); assert(order_current) }
	od
}

#ifdef DROP_LIFT_COMMITS_FIRST
#define X_MAY_LIFT (!x_knows_loss || !x_runs)
#elif defined(DROP_LIFT_AT_ONCE)
#define X_MAY_LIFT x_may_lift
#else
#define X_MAY_LIFT (x_may_lift && x_asked_age <= CONFIRM)
#endif
#ifdef DROP_LIFT_WITHOUT_LOST_GUEST
#define RUNS_NOTHING_LOST true
#elif defined(DROP_IDLE_MUST_LAST)
bit x_was_idle;
#define RUNS_NOTHING_LOST (x_was_idle || !x_knows_loss || !x_runs)
#else
#define RUNS_NOTHING_LOST (!x_knows_loss || !x_runs)
#endif

/* X may start its guest before it has lifted a cut: safety does not rest on the hold of a VM. */
active proctype x_node() {
	do
#ifdef DROP_IDLE_MUST_LAST
	:: d_step { !x_runs -> x_was_idle = 1 }
#endif
	:: d_step { lost && !x_knows_loss -> x_knows_loss = 1 }
	:: d_step { acquitted_after_loss && !x_knows_acquittal -> x_knows_loss = 1; x_knows_acquittal = 1 }
	:: d_step { x_runs -> x_runs = 0 }
	:: d_step { !x_runs && !x_knows_loss && !x_off -> x_runs = 1; check_one_guest() }
	:: d_step { !x_asks && RUNS_NOTHING_LOST ->
		x_asks = 1; x_applied = x_knows_acquittal; x_asked_age = 0; x_may_lift = 0 }
	:: d_step { X_MAY_LIFT && older_age > TIMEOUT ->
		x_may_lift = 0; older_age = on_age; on_age = 0; on_is_newest = 1 }
	:: d_step { on_age <= TIMEOUT ->
		on_age = LONG_AGO; on_succeeded = on_is_newest; cut = 0; check_one_guest() }
	:: d_step { older_age <= TIMEOUT -> older_age = LONG_AGO; cut = 0; check_one_guest() }
	od
}

#ifdef DROP_OLD_MACHINE_IS_OFF
#define IS_ACCEPTED lost
#else
#define IS_ACCEPTED (lost && x_off)
#endif

/* X's system disk boots in another machine. That one lifts X's cut, and the device cannot tell the
 * two apart. */
active proctype new_machine() {
	do
	:: d_step { lost && !x_off -> x_off = 1; x_runs = 0 }
	:: d_step { IS_ACCEPTED && cut -> cut = 0; check_one_guest() }
	od
}

active proctype y_node() {
	do
	:: d_step { lost && !y_runs -> y_runs = 1; check_one_guest() } /* goal of cuts */
	od
}
#endif
