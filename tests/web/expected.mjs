// What the three answers must say in each scene of scenes.py, and what is opened there to look at.
export const scenes = {
    healthy: { heads: ['Yes.', 'Yes.', 'Nothing.'] },
    night: { heads: ['Yes.', 'Yes.', '1 incident, over.'] },
    'leg-dead': {
        heads: ['Not on every path.', 'Yes.', 'An incident is open.'],
        opens: '[data-key="n1 n3"]',
    },
    'switch-off': { heads: ['Not on every path.', 'Yes.', 'An incident is open.'] },
    'own-leg': { heads: ['Not on every path.', 'Yes.', 'Nothing.'] },
    worsening: { heads: ['Yes, with 2 warnings.', 'Yes.', 'Nothing.'] },
    lost: { heads: ['No.', 'No.', 'An incident is open.'] },
    fenced: { heads: ['No.', 'No.', 'An incident is open.'], opens: '[data-key="node n3"]' },
    back: { heads: ['Yes.', 'Yes.', '1 incident, over.'] },
    eight: { heads: ['Not on every path.', 'Yes.', 'Nothing.'] },
    many: { heads: ['No.', 'Yes.', 'An incident is open.'] },
    observing: { heads: ['Yes.', 'No.', 'Nothing.'] },
    'no-quorum': { heads: ['No.', 'No.', 'An incident is open.'] },
    older: { heads: ['Not all is known.', 'Yes.', 'Not known.'], lacks_documents: true },
    silent: {
        heads: ['Not known now.', 'Not known now.', 'Nothing.'],
        after: 'healthy',
        wait: 'html.silent',
    },
};

/// The parts that the diagram marks; in other scenes it marks none.
export const marked = {
    'leg-dead': ['cable of n3 on leg-b'],
    'switch-off': ['switch sw-a'],
    'own-leg': ['bond bond0', 'port eth1', 'cable of n1 on leg-b'],
    worsening: ['bond bond0', 'port eth1', 'cable of n3 on leg-a'],
    lost: ['node n3'],
    eight: ['cable of rack2-kvm8 on ib'],
    many: ['switch sw-a', 'switch sw-b', 'switch sw-ib', 'cable of n7 on lan-b', 'node n29'],
    'no-quorum': ['node n1', 'node n2', 'node n3'],
};

/// What the charts must have in some scenes.
export const charted = {
    healthy: '[data-chart="lan round trip"]:has(.curve[d*="L"]):has(.outage[d=""])',
    'switch-off': '[data-chart="leg-a loss"]:has(.outage[d*="V0"]):has-text("no data")',
    worsening: '[data-chart="leg-a loss"]:has-text("% (n3)")',
};
