// What the page must show in each scene of scenes.py, and what is opened there to look at.
// `is_brief`: all tiles fit the first screen of a phone.
const day = (text) => `#facts dd:text-is("${text}")`;

export const scenes = {
    healthy: {
        head: 'Healthy',
        says: ['All 60 VMs running', '71 of 128 GiB'],
        is_brief: true,
        wait: day('no incident'),
    },
    night: {
        head: 'Healthy',
        says: ['1 stopped', 'old-wiki', '(sw-a) was down'],
        tabs: ['Forecast', 'History'],
        wait: day('1 incident'),
    },
    'leg-dead': {
        head: 'Warning',
        items: ['path-down leg-b'],
        says: [/warning for 1[2-9] min/, 'switch port of n3'],
        is_brief: true,
        opens: '[data-key="n1 n3"]',
    },
    muted: {
        head: 'Healthy',
        items: ['clock-unsynchronized n1', 'path-down leg-b'],
        says: ['muted by alice', 'unsynchronized clock'],
        lacks: ['switch port of n3'],
    },
    'switch-off': { head: 'Warning', items: ['path-down leg-a'], lacks: ['degraded', 'Cause'] },
    detour: { head: 'Warning', items: ['path-down ib'], says: ['and traffic goes round ib over'] },
    'own-leg': { head: 'Warning', items: ['path-down leg-b'] },
    worsening: { head: 'Warning', items: ['path-unreliable lan,leg-b', 'path-unreliable leg-a'] },
    lost: {
        head: 'Critical',
        items: ['node-failed n3'],
        says: [
            'They start by themselves within 31 s.',
            /31 s\s+to go/,
            '45 of 60 VMs running, 15 unknown',
        ],
        steps: 'done,done,now,next',
        is_brief: true,
        lacks: ['confirm-off', 'not known to run'],
    },
    unproven: {
        head: 'Critical',
        items: ['node-failed n3'],
        steps: 'done,done,stuck,next',
        wait: '#items code.destructive:text("confirm-off")',
        lacks: ['to go'],
        forecast: '0 3',
    },
    starting: {
        head: 'Warning',
        items: ['node-fenced n3'],
        steps: 'done,done,done,now',
        wait: '.steps :text("7 of 15 running")',
        is_brief: true,
    },
    fenced: {
        head: 'Warning',
        items: ['node-fenced n3'],
        steps: 'done,done,done,done',
        wait: '.steps',
        opens: '[data-open="node n3"]',
    },
    back: { head: 'Healthy', tabs: ['History'], wait: day('2 incidents') },
    eight: {
        head: 'Warning',
        items: ['node-unfenceable rack2-kvm5', 'path-down ib', 'power-cut-no-failover rack2-kvm2'],
        forecast: '1 3',
        wait: '#node-list [data-item="rack2-kvm5"][data-tone="warn"]',
    },
    many: {
        head: 'Critical',
        items: ['node-failed n29', 'path-down ib', 'path-down lan-a', 'path-down lan-b'],
        says: ['no heartbeats from n20 to n12 on lan-a'],
        lacks: ['->'],
        steps: 'done,done,now,next',
    },
    observing: { head: 'Healthy', says: ['observing', 'No VM is guarded'] },
    'no-quorum': {
        head: 'Critical',
        items: ['no-quorum n1'],
        says: ['n1 halts 15 VMs within 12 s', '45 unknown'],
        wait: '#node-list [data-item="n2"][data-tone="warn"]',
        is_brief: true,
    },
    half: {
        head: 'Critical',
        items: ['no-quorum n1'],
        says: ['The VMs of n1 keep running', 'No guarded VM starts'],
        lacks: ['halts'],
        tabs: ['History'],
        wait: '#node-list [data-item="n4"][data-tone="warn"]',
    },
    silent: { head: 'Health is not known', after: 'healthy', wait: 'html.silent' },
    stopped: {
        head: 'Critical',
        items: ['daemon-silent n1'],
        after: 'healthy',
        wait: 'html.silent #items li',
    },
};

/// The parts that the diagram marks; in other scenes it marks none.
export const marked = {
    'leg-dead': ['cable of n3 on leg-b'],
    muted: ['cable of n3 on leg-b'],
    'switch-off': ['switch sw-a'],
    detour: ['switch sw-ib', ...['n2', 'n3', 'n4'].map((n) => `detour to ${n} from ib over lan`)],
    'own-leg': ['bond bond0', 'port eth1', 'cable of n1 on leg-b'],
    worsening: ['bond bond0', 'port eth1', 'cable of n3 on leg-a'],
    lost: ['node n3'],
    unproven: ['node n3'],
    eight: ['cable of rack2-kvm8 on ib'],
    many: ['switch sw-a', 'switch sw-b', 'switch sw-ib', 'cable of n7 on lan-b', 'node n29'],
    half: ['node n3', 'node n4'],
    'no-quorum': ['node n1', 'node n2', 'node n3', 'node n4'],
};

/// What the charts must have in some scenes.
export const charted = {
    healthy: '[data-chart="lan round trip"]:has(.curve[d*="L"]):has(.outage[d=""])',
    'leg-dead': '[data-chart="leg-b loss"]:has-text("100 % (n3)")',
    'switch-off': '[data-chart="leg-a loss"]:has(.outage[d*="V0"]) b:text-is("100 %")',
    worsening: '[data-chart="leg-a loss"]:has-text("% (n3)")',
};
