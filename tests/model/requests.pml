/* One request, and whether its answer is true.
 *
 * The request sets a flag that others clear and set meanwhile. Its copies arrive late, twice or never.
 * The state remembers it for MEMORY entries. A deposed coordinator judges by an old state, and commits
 * nothing. The asker applies the log entry by entry, or skips to a snapshot. */
#define MEMORY 2
#define ENTRIES 6

#define NONE 0
#define DONE 1
#define ALREADY 2
#define WITHDRAWN 3
#define UNKNOWN 4

/* Committed. */
byte last;       /* the index of the newest entry */
bit flag;
byte turn;       /* the index at which the request had its newest turn; 0: none */
byte outcome;
byte effects;

bit old_flag;    /* on the deposed coordinator */
bit was_set;     /* the flag was set at some moment since the request was made */

/* The asker. */
bit asked;
byte applied;
byte answer;
bit copies[ENTRIES + 1]; /* under way, by the index that each was asked after */
bit withdrawals[ENTRIES + 1];

bit at_most_once = 1;
bit answer_true = 1;

#define REMEMBERED (turn != 0 && last - turn < MEMORY)
#define FORGETS_AFTER(index) (last - (index) > MEMORY)
#ifdef DROP_TOO_OLD
#define IS_FRESH(index) true
#else
#define IS_FRESH(index) (!FORGETS_AFTER(index))
#endif

inline check() {
	at_most_once = (effects <= 1);
	assert(at_most_once);
	answer_true = ((answer != DONE || effects == 1) &&
		(answer != ALREADY || (was_set && effects == 0)) && (answer != WITHDRAWN || effects == 0));
	assert(answer_true)
}

inline take(index) {
	if
	:: d_step { copies[index] && last < ENTRIES && !REMEMBERED && IS_FRESH(index) ->
		last++; turn = last;
		if :: flag -> outcome = ALREADY :: else -> outcome = DONE; flag = 1; effects++ fi;
		check() }
	:: d_step { withdrawals[index] && last < ENTRIES && !REMEMBERED && IS_FRESH(index) ->
		last++; turn = last; outcome = WITHDRAWN }
	fi
}

active proctype coordinator() {
	do
	:: take(0)
	:: take(1)
	:: take(2)
	:: take(3)
	:: take(4)
	:: take(5)
	:: d_step { last < ENTRIES -> last++; flag = !flag; was_set = was_set || (asked && flag) }
	:: d_step { old_flag = flag }
#ifdef DROP_REFUSAL_IS_COMMITTED
	:: d_step { asked && answer == NONE && old_flag -> answer = ALREADY; check() }
#endif
	od
}

active proctype asker() {
	do
	:: d_step { answer == NONE -> asked = 1; was_set = was_set || flag; copies[applied] = 1 }
	:: d_step { answer == NONE && applied < last -> applied++;
		if :: turn == applied -> answer = outcome; check() :: else fi } /* goal of requests */
	:: d_step { answer == NONE && applied < last ->
		if
		:: REMEMBERED -> answer = outcome; check()
#ifndef DROP_SNAPSHOT_ENDS_REQUEST
		:: !REMEMBERED && asked && FORGETS_AFTER(applied) -> answer = UNKNOWN
#endif
		:: else
		fi;
		applied = last }
#ifdef DROP_WITHDRAWAL_IS_COMMITTED
	:: d_step { asked && answer == NONE && turn == 0 -> answer = WITHDRAWN }
#else
	:: d_step { asked && answer == NONE -> withdrawals[applied] = 1 }
#endif
	od
}
