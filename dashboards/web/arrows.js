// A group of buttons is one stop for Tab. The arrow keys, Home and End move within it.

/** @param {HTMLElement} group */
export function follow_arrows(group) {
    group.addEventListener('keydown', (event) => {
        if (event.altKey || event.ctrlKey || event.metaKey) return;
        const buttons = [...group.querySelectorAll('button')];
        const at = buttons.findIndex((one) => one === event.target);
        const [back, on] = [at - 1, (at + 1) % buttons.length];
        const places = { ArrowLeft: back, ArrowUp: back, ArrowRight: on, ArrowDown: on };
        const place = { ...places, Home: 0, End: -1 }[event.key];
        if (place === undefined) return;
        event.preventDefault();
        buttons.at(place)?.focus();
    });
    group.addEventListener('focusin', () => keep_one_stop(group));
}

/** @param {HTMLElement} group whose buttons have changed */
export function keep_one_stop(group) {
    const buttons = [...group.querySelectorAll('button')];
    const stop =
        buttons.find((one) => one === document.activeElement) ??
        buttons.find((one) => one.tabIndex === 0) ??
        buttons[0];
    for (const one of buttons) one.tabIndex = one === stop ? 0 : -1;
}
