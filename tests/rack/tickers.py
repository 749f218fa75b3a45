"""Guests that write to their disks once a second (tests/netns/ticker.S), and what the disks
prove. A disk is read where it is stored, past the hosts and their paths."""

from __future__ import annotations

import base64
from dataclasses import dataclass, field

import ticker
from check import eventually, expect
from rack import Rack
from real_guests import PATIENCE
from ticker import SECTOR, Tick

SERVER = "n1"


@dataclass
class Disk:
    """`path` and `offset` say where n1 finds the guest's first sector."""

    rack: Rack
    path: str
    offset: int = 0
    seen: list[Tick] = field(default_factory=list)

    def install(self) -> None:
        image = ticker.assemble(ticks_per_second=1) + bytes(2 * SECTOR)
        write = f"dd of={self.path} bs={SECTOR} seek={self.offset // SECTOR} conv=notrunc,fsync"
        text = base64.b64encode(image).decode()
        self.rack.must(SERVER, "sh", "-ec", f"base64 -d | {write}", text=text)

    def tick(self) -> Tick | None:
        """The last one. Each call also checks for a second writer and for lost writes."""
        read = f"dd if={self.path} bs={SECTOR} skip={self.offset // SECTOR + 1} count=2"
        done = self.rack.must(SERVER, "sh", "-ec", f"{read} iflag=direct | base64")
        sectors = base64.b64decode(done.out)
        twin = ticker.as_tick(sectors[SECTOR:], b"TWIN")
        expect(twin is None, f"{self.path} has had one writer at a time: {twin}")
        tick = ticker.as_tick(sectors, b"TICK")
        if tick and tick not in self.seen[-1:]:
            last = self.seen[-1] if self.seen else tick
            expect(tick.boot >= last.boot, f"no write of an earlier boot lands late: {tick}")
            self.seen.append(tick)
            lost = ticker.lost_writes([last, tick])
            expect(lost is None, f"{self.path} has lost no write: {lost}")
        return tick

    def await_boot(self, boot: int) -> None:
        def has_booted() -> bool:
            tick = self.tick()
            return tick is not None and tick.boot >= boot

        eventually(has_booted, f"boot {boot} writes {self.path}", PATIENCE, self.tick, pause=1)

    def expect_running(self, boot: int) -> None:
        """The guest goes on writing, and has not been restarted since this boot."""
        self.await_boot(boot)
        for _ in range(3):
            before = self.seen[-1]
            eventually(lambda: self.tick() != before, f"{self.path} is written", PATIENCE, pause=1)
        expect(self.seen[-1].boot == boot, f"{self.path} is in boot {boot}: {self.seen[-1]}")
