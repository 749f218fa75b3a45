/* X's watchdog, whose timeout may pass ROUNDS times before it fires. The others count on the promise
 * that X has committed. Each feed or change is first a look at the lease and then a call, and X may
 * stand still between the two.
 *
 * The cluster's setting grows from SHORT to LONG. An open device keeps its timeout, and a node that
 * opens it again commits the longer promise before it runs the guest.
 *
 * SHRINKS is a design that Inquest does not use: X promises SHORT, and has LONG while enough of its
 * lease is left. It shows what that would need (docs/internals/safety.md). */
#define SHORT 1
#define LONG 2
#define ROUNDS 2
#define LEASE 7

#ifdef DROP_ROUNDS_IN_PROMISE
#define PROMISE(t) (2 * (t) - 2)
#else
#define PROMISE(t) (2 * ROUNDS * (t) - 2)
#endif
#ifdef DROP_PROMISE_BEFORE_GUEST
#define MAY_START true
#else
#define MAY_START (promise >= PROMISE(believed))
#endif
/* The last long feed may be late, and so may the change after it, which feeds too. */
#ifdef DROP_CHANGE_IN_FLIGHT
#define LONG_NEEDS (2 * ROUNDS * (LONG - SHORT) + 1)
#else
#define LONG_NEEDS (2 * ROUNDS * LONG - ROUNDS * SHORT)
#endif
#if defined(SHRINKS) && !defined(BREAK_HOLDER_SHRINKS)
#define MAY_FEED (lease >= (believed == LONG -> LONG_NEEDS : 1))
#else
#define MAY_FEED (lease > 0)
#endif

#define NO_CALL 0
#define FEED 9                  /* SHORT and LONG are calls too: they set that timeout */
#define IS_CHANGE (call == SHORT || call == LONG)

byte lease = LEASE;
byte unleased;
byte setting = SHORT;           /* of the cluster */
byte real = SHORT;              /* the timeout in the device */
byte believed = SHORT;          /* ... and as its driver reports it */
byte promise = PROMISE(SHORT);
byte dog = ROUNDS * SHORT;      /* ticks until the reset; 0: X is down */
byte call = NO_CALL;
bit guest;

bit ends_in_time = 1;

active proctype x() {
	do
	:: d_step { dog ->
		if :: lease -> lease-- :: else -> unleased++ fi;
		dog--;
		if :: !dog -> guest = 0; call = NO_CALL :: else fi;
		ends_in_time = (!guest || unleased < promise); assert(ends_in_time) }
	:: d_step { dog -> lease = LEASE; unleased = 0 }
	:: d_step { dog && lease && MAY_START -> guest = 1 }
	:: d_step { dog && call == NO_CALL && MAY_FEED -> call = FEED }
	:: d_step { call == FEED -> call = NO_CALL; dog = ROUNDS * real }
	:: d_step { IS_CHANGE -> real = call; believed = call; call = NO_CALL; dog = ROUNDS * real }
#ifdef SHRINKS
	:: d_step { dog && call == NO_CALL && lease >= LONG_NEEDS -> call = LONG }
	:: d_step { dog && call == NO_CALL && lease -> call = SHORT }
	:: !dog -> break
	/* The change fails, and the driver says so. */
	:: d_step { IS_CHANGE -> call = NO_CALL }
#ifdef BREAK_CHANGE_IS_REPORTED
	:: d_step { IS_CHANGE -> believed = call; call = NO_CALL }
#endif
#else
	:: d_step { setting = LONG }
	:: d_step { !dog -> real = setting; believed = setting; dog = ROUNDS * real; lease = 0; unleased = 0 }
	/* A daemon without guests closes the device, and the next one opens it. */
	:: d_step { dog && !guest && call == NO_CALL -> real = setting; believed = setting; dog = ROUNDS * real }
	/* A condemned node commits no promise, and one with a whole lease was not condemned. */
	:: d_step { dog && lease == LEASE -> promise = PROMISE(believed) }
#ifdef DROP_TIMEOUT_IS_KEPT
	:: d_step { dog && call == NO_CALL && lease -> call = setting }
#endif
#endif
	:: d_step { guest && real == LONG -> skip } /* goal of watchdog */
	od
}
