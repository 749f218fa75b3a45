"""The words that panels show, and their colours. Where observers differ, the later word wins."""

from __future__ import annotations

GRAY = "#808080"
NONE = {"": "transparent"}
NO_YES = {"no": "red", "yes": "green"}
OBSERVES_ARMED = {"observes": "blue", "armed": "green"}
VERDICTS = NONE | {
    "unknown": GRAY, "alive": "green", "left": "blue", "degraded": "yellow",
    "fenced": "dark-blue", "partitioned": "orange", "suspect": "dark-orange", "lost": "red",
    "hung": "dark-red", "held": "purple",
}
PATH_STATES = NONE | {
    "fresh": "green", "blind": GRAY, "late": "yellow", "silent": "red", "frozen": "purple",
}
VM_STATES = NONE | {
    "unknown": GRAY, "stopped": "blue", "running": "green", "stopping": "light-blue",
    "starting": "light-green", "waiting": "orange", "vetoed": "dark-orange", "paused": "yellow",
    "failed": "red",
}
FENCEABLE = NONE | {
    "unplanned": GRAY, "unknown": "yellow", "ready": "green", "later-level": "orange",
    "unfenceable": "red",
}
STANDING = {"no majority": "red", "member": "green", "coordinator": "dark-green"}
WATCHDOG = {"closed": GRAY, "starved": "red", "fed": "green"}
LEG = {"broken": "red", "stands by": "light-green", "in use": "green"}
HEALTH = {"ok": "green", "warning": "orange", "critical": "red", "no node answers": "dark-red"}
UP = {"down": "red", "up": "green"}
