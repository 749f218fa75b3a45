// Starts the status page inside Cockpit, and adds the controls to it.
import { by_id } from '../web/elements.js';
import { use_source } from '../web/news.js';
import { show_controls, show_notice } from './controls.js';
import { lay_out } from './layout.js';
import { follow_access, follow_theme } from './session.js';
import { Source } from './source.js';

follow_theme();
await lay_out();

let is_administrator = false;
follow_access((has_access) => {
    is_administrator = has_access;
    by_id('limited').hidden = has_access;
});

use_source(new Source(show_notice));
const { observers } = await import('../web/page.js');
observers.add((view) => show_controls(view, is_administrator));
