// Numbers, lengths of time and lists as a person says them.

export function plural(count, one, many = `${one}s`) {
    return `${count} ${count === 1 ? one : many}`;
}

/// "n1, n2 and n3"; of many only the first, and how many more.
export function listed(names, most = 4) {
    if (names.length > most) {
        return `${names.slice(0, most - 1).join(', ')} and ${names.length - most + 1} more`;
    }
    if (names.length < 2) return names.join('');
    return `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/// "0.4 s", "42 s", "3 min", "5 h", "2 days"
export function length(ms) {
    const seconds = Math.max(0, ms) / 1000;
    if (seconds < 10) return `${Math.round(seconds * 10) / 10} s`;
    if (seconds < 100) return `${Math.round(seconds)} s`;
    const minutes = Math.round(seconds / 60);
    if (minutes < 100) return `${minutes} min`;
    const hours = Math.round(seconds / 3600);
    if (hours < 48) return `${hours} h`;
    return `${Math.round(hours / 24)} days`;
}

export function rtt(us) {
    if (us === null || us === undefined) return '–';
    return us < 1000 ? `${us} µs` : `${(us / 1000).toFixed(us < 10000 ? 1 : 0)} ms`;
}

export const percent = (share) => `${Number((share * 100).toFixed(1))} %`;

const two = (number) => String(number).padStart(2, '0');

/// "03:12:07" by the clock of whoever looks.
export function clock(time, part = 'seconds') {
    const date = new Date(time);
    const minutes = `${two(date.getHours())}:${two(date.getMinutes())}`;
    return part === 'minutes' ? minutes : `${minutes}:${two(date.getSeconds())}`;
}

/// "at 03:12", "yesterday at 23:40", "on 14 December at 03:12"
export function moment(time, now) {
    const date = new Date(time);
    const day = (at) => new Date(new Date(at).toDateString()).getTime();
    const days = Math.round((day(now) - day(time)) / 86400000);
    const at = `at ${clock(time, 'minutes')}`;
    if (days === 0) return at;
    if (days === 1) return `yesterday ${at}`;
    return `on ${date.getDate()} ${date.toLocaleString('en', { month: 'long' })} ${at}`;
}

export function sentence(text) {
    return !text || /[.!?:]$/.test(text) ? (text ?? '') : `${text}.`;
}

export const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/// "101 (web)" for a guest of Proxmox VE.
export const vm_label = (vm) =>
    vm.guest_name && vm.guest_name !== vm.name ? `${vm.name} (${vm.guest_name})` : vm.name;

export const gibibytes = (mib) => Number((mib / 1024).toFixed(mib < 10240 ? 1 : 0));

/**
 * The command as one would type it into a shell. `--` stays only where a name needs it.
 * @param {string[]} words
 */
export function command_text(words) {
    const names = words.slice(words.indexOf('--') + 1);
    const needs_dashes = names.some((name) => name.startsWith('-'));
    return ['inquest', ...words.filter((word) => needs_dashes || word !== '--')]
        .map((word) => (/^[\w.=:/-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`))
        .join(' ');
}

/// The daemon's log has the protocol's terms, and keeps them for years.
const plain_words = [
    [/, (epoch|incarnation) \d+/, ''],
    [/ began incarnation \d+/, ' has reported a new boot'],
    [/its incarnation \d+ is/, 'it is'],
    [
        / resets itself within (\S+) of its last lease/,
        ' has registered its watchdog, which needs up to $1 for a reset',
    ],
    [
        /\bcut ((?:\S+->\S+ )+)/g,
        (_, pairs) => `no heartbeats ${pairs.replace(/(\S+)->/g, 'from $1 to ')}`,
    ],
];

export const plain = (text) =>
    plain_words.reduce((result, [term, words]) => result.replace(term, words), text);

const collator = new Intl.Collator('en', { numeric: true });
export const by_name = (one, other) => collator.compare(one.name, other.name);
