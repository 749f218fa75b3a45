/* X runs a guest whose disk a person replaces at any time, by a snapshot or a pivot. X may be cut
 * off, and its guard may be down. Y starts the guest after X's death, from the newest disk or not at
 * all. X dies only outside the window that docs/internals/safety.md names. */

#define NONE 3

byte disk;           /* that the guest writes: 0 to 2 */
byte seen;           /* by the guard's last listing */
byte agreed;         /* in the ledger */
byte known;          /* what X's guard has last heard of that */
byte offered = NONE; /* on its way to the ledger; it also ends the mark */
byte doubted = NONE; /* the last offer, until the guard hears that it is agreed */
byte note = NONE;    /* beside the disks */
bit marked;          /* in the ledger: `changing` or `unwatched` */
bit watches = 1;     /* the guard runs */
bit listed = 1;      /* and has had a listing since it last stood still */
bit told;            /* inquestd has had the time to mark the guest of a guard that is down */
bit dead;

bit newest_disk = 1;

#ifdef DROP_OFFER_MAY_BE_AGREED
#define WANTED (seen != known -> seen : NONE)
#else
#define WANTED (seen != known || doubted != NONE -> seen : NONE)
#endif
#ifdef DROP_NOTE_BEFORE_AGREEMENT
#define NOTE_IS_SETTLED true
#else
#define NOTE_IS_SETTLED (note == WANTED || note == NONE)
#endif
#ifdef DROP_LISTING_ENDS_THE_MARK
#define HAS_LISTED true
#else
#define HAS_LISTED listed
#endif
#ifdef DROP_UNWATCHED_IS_MARKED
#define MARK marked
#else
#define MARK 1
#endif
#ifdef DROP_START_FOLLOWS_THE_NOTE
#define START agreed
#else
#define START (note == NONE -> agreed : note)
#endif

/* The ledger has the disk that X has changed to, and X has heard so. */
#define IS_AGREED (disk == agreed && known == agreed && offered == NONE && has_offered)
bit has_offered;

inline change_to(next) { disk = next; has_offered = 0 }

active proctype cluster() {
	do
	:: d_step { !dead -> change_to(0) }
	:: d_step { !dead -> change_to(1) }
	:: d_step { !dead -> change_to(2) }
	:: d_step { !dead && watches -> seen = disk; listed = 1; told = 0 }
	:: d_step { !dead -> watches = 0; listed = 0 }
	:: d_step { !dead -> watches = 1 }
	:: d_step { !dead && !watches && offered == NONE -> marked = MARK; told = 1 }
	:: d_step { !dead && watches && listed -> note = WANTED }
	:: d_step { !dead && watches && seen != known -> marked = 1 }
	/* The ledger takes an offer only on top of the definition that the guard knows. */
	:: d_step { !dead && watches && HAS_LISTED && NOTE_IS_SETTLED && offered == NONE &&
		known == agreed && marked -> offered = seen; has_offered = seen == disk;
		doubted = (seen != known -> seen : doubted) }
	:: d_step { offered != NONE -> agreed = offered; offered = NONE; marked = 0 }
	:: d_step { !dead && watches -> known = agreed; doubted = (doubted == known -> NONE : doubted) }
	:: d_step { told || IS_AGREED || (listed && seen == disk && note == WANTED) -> dead = 1 }
	:: d_step { dead && !marked -> newest_disk = START == disk; /* goal of disk-note */
		assert(newest_disk) }
	od
}
