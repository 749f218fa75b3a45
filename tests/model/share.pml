/* X runs a guest from a share that gives no identity. Y has that share or a replica, under the same
 * name or another. Files are copied at any time and in both directions; a copy has another stamp.
 * A snapshot keeps all stamps, and the model assumes that Y has it under another name. */

#define SHARE 0
#define REPLICA 1
#define NONE 0
#define COPIED 3

bit y_has;       /* SHARE or REPLICA */
bit same_name;
bit is_snapshot; /* the replica */
bit is_set_up;
byte x_mark[2];  /* its stamp in each folder; the ledger has the stamp 1 */
byte y_mark[2];  /* Y makes it with the stamp 2 */
byte receipt[2]; /* the stamp of Y's mark that X has seen */
bit y_runs;

bit own_disk = 1;

#ifdef DROP_COPY_HAS_ANOTHER_STAMP
#define COPY(stamp) (stamp)
#else
#define COPY(stamp) (stamp == NONE -> NONE : COPIED)
#endif
#ifdef DROP_OTHER_NAME_NEEDS_RECEIPT
#define BY_STAMP (x_mark[y_has] == 1)
#else
#define BY_STAMP (same_name && x_mark[y_has] == 1)
#endif
#define BY_RECEIPT (y_mark[y_has] == 2 && receipt[y_has] == 2)

active proctype cluster() {
	x_mark[SHARE] = 1;
	do
	:: d_step { !is_set_up -> y_has = !y_has }
	:: d_step { !is_set_up -> same_name = !same_name }
	:: d_step { !is_set_up -> is_snapshot = !same_name; is_set_up = 1 }
	:: d_step { is_set_up -> x_mark[REPLICA] = COPY(x_mark[SHARE]); receipt[REPLICA] = receipt[SHARE] }
	:: d_step { y_mark[SHARE] == NONE -> y_mark[SHARE] = COPY(y_mark[REPLICA]) }
	:: d_step { is_snapshot -> x_mark[REPLICA] = x_mark[SHARE]; y_mark[REPLICA] = y_mark[SHARE];
		receipt[REPLICA] = receipt[SHARE] }
	:: d_step { is_set_up && y_mark[y_has] == NONE -> y_mark[y_has] = 2 }
	:: d_step { receipt[SHARE] = y_mark[SHARE] }
	:: d_step { is_set_up && (BY_STAMP || BY_RECEIPT) -> y_runs = 1 }
	:: d_step { y_runs -> own_disk = (y_has == SHARE); /* goal of share */
		assert(own_disk) }
	od
}
