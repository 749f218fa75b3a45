/* Three voters, and one entry: a failover. Voter 0 goes back to a copy of its disk, at any time, and
 * forgets its log, its term and its vote. A leader that lacks the committed entry would start the
 * guest on its old owner, and so would a second leader of one term. */
#define N 3
#define TERMS 3
#define NOBODY N

byte term[N];
byte vote[N] = NOBODY;
bit has[N];
bit leads[N];
bit elected[TERMS + 1];
bit committed;

bit restored;
bit answered[N];
byte newest_term;
bit newest_log;

bit one_guest = 1;

#ifdef DROP_RESTORED_HEARS_ALL
#define INFORMED (answered[1] || answered[2])
#else
#define INFORMED (answered[1] && answered[2])
#endif
#ifdef DROP_RESTORED_KNOWS_LOG
#define FLOOR 0
#else
#define FLOOR newest_log
#endif
#ifdef DROP_RESTORED_KNOWS_TERM
#define LAST_TERM 0
#else
#define LAST_TERM newest_term
#endif
#define IS_COPY(v) (v == 0 && restored)
#define MAY_VOTE(v, t, c) (!IS_COPY(v) || (INFORMED && t > LAST_TERM && has[c] >= FLOOR))
#define MAY_FOLLOW(v, t) (!IS_COPY(v) || (INFORMED && t >= LAST_TERM))

/* Voter c, towards voter v. */
active [N * (N - 1)] proctype link() {
	byte c = _pid / 2;
	byte v = (c + 1 + _pid % 2) % N;
end:	do
	:: d_step { term[c] < TERMS && MAY_VOTE(c, term[c] + 1, c) -> term[c]++; vote[c] = c; leads[c] = 0 }
	:: d_step { vote[c] == c && !leads[c] && has[c] >= has[v] && MAY_VOTE(v, term[c], c) &&
		(term[v] < term[c] || (term[v] == term[c] && vote[v] == NOBODY)) ->
		term[v] = term[c]; vote[v] = c; leads[v] = 0; leads[c] = 1;
		one_guest = (!elected[term[c]] && has[c] >= committed); assert(one_guest);
		elected[term[c]] = 1 }
	:: d_step { leads[c] && term[v] <= term[c] && MAY_FOLLOW(v, term[c]) ->
		vote[v] = (term[v] < term[c] -> NOBODY : vote[v]); term[v] = term[c]; leads[v] = 0;
		has[c] = 1; has[v] = 1; committed = 1 }
	:: d_step { c == 0 && !restored -> restored = 1; term[0] = 0; vote[0] = NOBODY; has[0] = 0; leads[0] = 0 }
	:: d_step { IS_COPY(c) && !answered[v] -> answered[v] = 1; newest_log = (newest_log || has[v]);
		newest_term = (term[v] > newest_term -> term[v] : newest_term) }
	:: d_step { IS_COPY(c) && leads[c] && newest_log -> skip /* goal of restored */ }
	od
}
