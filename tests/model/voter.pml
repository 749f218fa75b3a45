/* A node of the ledger: it appends, learns, leads, commits, crashes and boots. */
#ifdef DROP_AGE_AFTER_COMMIT
#define TO_STATE(v) (NEWEST(v) -> NEWEST(v) : entries + 1)
#else
#define TO_STATE(v) NEWEST(v)
#endif

proctype voter(byte v) {
	do
	:: d_step { FOLLOWS(v) && tail[leader] && held[v] == entries && !mute[v] &&
		!(tail[v] == tail[leader] && tail_term[v] == term) ->
		tail[v] = tail[leader]; tail_term[v] = term; judge(v) }
	:: d_step { FOLLOWS(v) && held[leader] == entries && !mute[v] &&
		(held[v] < entries || (tail[v] && tail_term[v] != term)) ->
		held[v] = entries; tail[v] = 0; tail_term[v] = 0; judge(v) }
	:: d_step { FOLLOWS(v) && held[v] == entries && known[leader] == entries && known[v] < entries ->
		learn(v) }
	:: d_step { leader != v && ALIVE(v) && !mute[v] && !FAILING(v) && (LEADERS & BIT(v)) && term < TERMS ->
		may_lead(v);
		if
		:: good_ -> leader = v; term++; if :: tail[v] -> tail_term[v] = term :: else fi
		:: else
		fi }
	:: d_step { leader == v && ALIVE(v) && tail[v] == 0 && held[v] == entries && known[v] < entries ->
		may_lead(v); if :: good_ -> learn(v) :: else fi }
	:: d_step { leader == v && ALIVE(v) && tail[v] && held[v] == entries && entries < ENTRIES ->
		may_commit(); if :: good_ -> commit_tail() :: else fi }
	/* The host of a voter other than X. What it has acknowledged is on its disk. */
	:: d_step { v != 0 && up[v] && crashes_left ->
		crashes_left--; up[v] = 0; crash_of(v);
		if :: (v) == 1 -> copy = GONE :: else fi;
#ifdef DROP_AGE_FROM_RESTART
		age[v] = WAIT_MAX;
#elif defined(FROM_GRANT)
		age[v] = 0;
#endif
		/* The next daemon continues the stopwatch. A reboot loses it, which only delays. */
#ifdef DROP_WATCH_IS_TRUE
		if :: watch_of[v] -> watch[v] = WAIT_MAX :: else fi
#else
		skip
#endif
		}
	:: d_step { v != 0 && !up[v] -> up[v] = 1 }
	:: d_step { up[v] && !loaded[v] && (v != 0 || X_ACTS) -> loaded[v] = 1 }
#ifdef FROM_GRANT
	/* The statement may reach the coordinator at any later time. */
	:: d_step { v != 0 && ALIVE(v) && TO_STATE(v) && stated[v] != TO_STATE(v) && age[v] >= WAIT(v) ->
		stated[v] = TO_STATE(v) }
#endif
#ifdef DISK_FAILS
	/* The disk fails, between two writes or in one. The voter stops leading, and goes on granting by the log
	 * in its memory. */
	:: d_step { ALIVE(v) && failures_left ->
		failures_left = 0; failing[v] = 1;
		if :: leader == v -> leader = NOBODY :: else fi;
		judge(v) }
	:: d_step { FOLLOWS(v) && failures_left && tail[leader] && held[v] == entries &&
		!(tail[v] == tail[leader] && tail_term[v] == term) ->
		failures_left = 0; failing[v] = 1; unsure[v] = 1; old_tail = tail[v]; old_tail_term = tail_term[v];
		tail[v] = tail[leader]; tail_term[v] = term; judge(v) }
	/* After a crash the failed write is on the disk, or it is not. */
	:: d_step { unsure[v] && !loaded[v] ->
#ifdef DROP_FAILED_WRITE_IS_NO_ACK
		held[v] = known[v];
#endif
		tail[v] = old_tail; tail_term[v] = old_tail_term; unsure[v] = 0; old_tail = 0; old_tail_term = 0; judge(v) }
	/* The disk works again, and the write is repeated. */
	:: d_step { failing[v] && ALIVE(v) ->
		failing[v] = 0; unsure[v] = 0; old_tail = 0; old_tail_term = 0; judge(v) }
#endif
#ifdef DISK_LOST
	:: d_step { v != 0 && !up[v] && losses_left && (held[v] || tail[v]) ->
		losses_left = 0; held[v] = 0; known[v] = 0; tail[v] = 0; tail_term[v] = 0;
#ifndef DROP_LOST_DISK_MUTE
		mute[v] = 1;
#endif
		watch_of[v] = 0; judge(v) }
#endif
	od
}
