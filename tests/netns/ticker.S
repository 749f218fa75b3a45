# A guest that does nothing but tick: a boot sector that writes to its own disk ten times a second
# who it is and how often it has ticked. Before each tick it reads what is there. Whoever finds
# somebody else's tick since its own last one leaves a note for ever: two ran at the same time.
#
# Sector 0 is this program, 1 the last tick, 2 the note. ticker.py reads the same layout.
#   tick: "TICK", which boot of this disk (1, 2 ...), 8 bytes of its own, ticks so far,
#         and the ticks of all earlier boots as this one found them: too few, if writes were lost;
#         then its ticks since the power button, and the same of the boot before
#   note: "TWIN" and the same of the one that noticed; from byte 256 on, the tick that it found
# It obeys the power button after `shutdown_ticks` more ticks, which ticker.py sets.

.code16
# Nothing is written near the program: an emulator would translate it anew each time.
.set mine, 0x8000               # a sector each: the tick that is written,
.set found, 0x8200              # and what was on the disk before
.set drive, 0x8400
.set packet, 0x8410             # what the BIOS wants to know: where from, where to
.set stack, 0x9000
.set boot_of_disk, 4
.set nonce, 8
.set ticks, 16
.set ticks_before, 20
.set since_button, 24
.set since_button_before, 28
.set bios_clock, 0x46c          # counts the interrupts of the timer
.set power_event, 0x600         # ports of the PIIX4's power management, where SeaBIOS puts them
.set power_control, 0x604

.globl _start
_start:
    xorw %ax, %ax
    movw %ax, %ds
    movw %ax, %es
    movw %ax, %ss
    movw $stack, %sp
    cld
    sti
    movw $mine, %di
    movw $0x210, %cx
    rep stosw                   # both sectors and the packet
    movb %dl, drive
    movb $16, packet            # its length

    movb $0x34, %al             # the timer: 1193182 Hz / 59659 = 20 Hz
    outb %al, $0x43
    movb $(59659 & 0xff), %al
    outb %al, $0x40
    movb $(59659 >> 8), %al
    outb %al, $0x40
    movw $(power_event + 2), %dx
    movw $0x100, %ax            # the power button may raise its flag
    outw %ax, %dx

first:                          # this boot is the one after the last that ticked
    call read
    jc first
    movl found + boot_of_disk, %eax
    incl %eax
    movl %eax, mine + boot_of_disk
    movl found + ticks_before, %eax
    addl found + ticks, %eax
    movl %eax, mine + ticks_before
    movl found + since_button, %eax
    movl %eax, mine + since_button_before
    movl $0x4b434954, mine      # "TICK"
    rdtsc                       # no two boots take the same number of processor cycles,
    movl %eax, mine + nonce
    movb $2, %ah                # nor begin at the same time of day
    int $0x1a
    movw %cx, mine + nonce + 4
    movw %dx, mine + nonce + 6
    jmp write

tick:
    call read
    jc wait
    movw $(found + nonce), %si
    movw $(mine + nonce), %di
    movw $4, %cx
    repe cmpsw
    je write
    movw $(found), %si          # somebody else ticks: the note, in the place of what was found
    movw $(found + 256), %di
    movw $16, %cx
    rep movsw
    movw $mine, %si
    movw $found, %di
    movw $16, %cx
    rep movsw
    movl $0x4e495754, found     # "TWIN"
    movw $found, packet + 4
    movb $2, packet + 8
    movb $0x43, %ah
    call disk
write:
    incl mine + ticks
    movw $mine, packet + 4
    movb $1, packet + 8
    movb $0x43, %ah
    call disk

wait:                           # ticker.py sets how many interrupts of the timer, 50 ms each
    movw $pause, %cx
1:  movl bios_clock, %ebx
2:  hlt
    cmpl bios_clock, %ebx
    je 2b
    loop 1b
    movw $power_event, %dx
    inw %dx, %ax
    testb $1, %ah
    jz tick
    incl mine + since_button
    cmpl $shutdown_ticks, mine + since_button
    jbe tick
    movw $power_control, %dx
    movw $0x2000, %ax           # off
    outw %ax, %dx
    jmp wait

read:                           # the last tick, whoever's it is
    movw $found, packet + 4
    movb $1, packet + 8
    movb $0x42, %ah
disk:                           # the BIOS reads (0x42) or writes (0x43); carry: it failed
    movb $1, packet + 2         # one sector; after an error the BIOS leaves 0 here
    movb $0, %al
    movb drive, %dl
    movw $packet, %si
    int $0x13
    ret

.org 510
.word 0xaa55
