/* A power device that belongs to another machine, which a person may switch on and off.
 *
 * The search begins when the device is contradicted, perhaps with an order under way. A repair
 * makes it the device of X. Without the contradiction this is the assumption of true devices. */
bit contradicted = 1;
bit repaired;
bit ordered;		/* under way, to the other machine */
bit receipt;

bit is_right;
bit other_on;
bit x_runs = 1;
bit y_runs;

bit one_guest = 1;
bit condemned_first = 1;

#ifdef DROP_ON_NEEDS_REPAIR
#define MAY_END true
#else
#define MAY_END repaired
#endif
#ifdef DROP_CONTRADICTED_GETS_NO_ORDER
#define MAY_ORDER true
#else
#define MAY_ORDER (!contradicted)
#endif
#ifdef DROP_CONTRADICTED_IS_NO_RECEIPT
#define COUNTS true
#else
#define COUNTS (!contradicted)
#endif
#ifdef DROP_END_AWAITS_ORDERS
#define NO_ORDER true
#else
#define NO_ORDER (!ordered)
#endif

active proctype cluster() {
	if :: ordered = 1 :: skip fi;
	do
	:: d_step { other_on = !other_on }
	:: d_step { !repaired -> repaired = 1; is_right = 1 }
	:: d_step { contradicted && MAY_END && NO_ORDER && (is_right || other_on) -> contradicted = 0 }
	:: d_step { ordered -> ordered = 0; receipt = COUNTS }
	:: d_step { MAY_ORDER -> condemned_first = is_right; assert(condemned_first);
		x_runs = 0; receipt = COUNTS }
	:: d_step { receipt && !y_runs -> y_runs = 1; /* goal of wrong-device */
		one_guest = !x_runs; assert(one_guest) }
	od
}
