// Runs a panel's transformations, overrides and mappings with @grafana/data.
// Usage: display.mjs PACKAGES. Each line of input is a panel with its data frames; each line of
// output lists the fields as they are displayed.
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { createInterface } from 'node:readline';

/**
 * @typedef {{ color: string, percent?: number }} Displayed
 * @typedef {{ type: string, values: unknown[], config: object,
 *             display: (value: unknown) => Displayed }} Field
 * @typedef {{ fields: Field[] }} Frame
 * @typedef {{ transformations: object[], fieldConfig: { defaults: { custom: object } } }} Panel
 */

// The package expects a browser.
Object.defineProperties(globalThis, {
    window: { value: globalThis },
    navigator: { value: { languages: ['en-US'] } },
});
const from_packages = createRequire(resolve(process.argv[2], 'package.json'));
const grafana = from_packages('@grafana/data');
const { lastValueFrom } = from_packages('rxjs');
const theme = grafana.createTheme();

// Grafana's application fills the registries; the package brings them empty.
grafana.standardTransformersRegistry.setInit(() =>
    [...new Set(Object.values(grafana.standardTransformers))].map((transformation) => ({
        id: transformation.id,
        transformation,
    })),
);

/** @param {Panel} panel */
function field_options(panel) {
    const standard = ['unit', 'min', 'max', 'noValue', 'mappings', 'thresholds', 'color'];
    const custom = Object.keys(panel.fieldConfig.defaults.custom);
    const common = { process: grafana.identityOverrideProcessor, shouldApply: () => true };
    return new grafana.FieldConfigOptionsRegistry(() => [
        ...standard.map((path) => ({ ...common, id: path, path })),
        ...custom.map((path) => ({ ...common, id: `custom.${path}`, path, isCustom: true })),
    ]);
}

/** @param {Field} field @param {unknown} value */
function cell(field, value) {
    const shown = field.display(value);
    const colour = ['green', 'orange', 'red'].find(
        (name) => theme.visualization.getColorByName(name) === shown.color,
    );
    return {
        text: grafana.formattedValueToString(shown),
        colour: colour ?? shown.color,
        number: typeof value === 'number' ? value : 0,
        filled: shown.percent || 0,
    };
}

/** @param {{ panel: Panel, frames: Frame[] }} request */
async function display({ panel, frames }) {
    const data = frames.map((frame) => grafana.toDataFrame(frame));
    /** @type {Frame[]} */
    const shown = grafana.applyFieldOverrides({
        data: await lastValueFrom(grafana.transformDataFrame(panel.transformations, data)),
        fieldConfig: panel.fieldConfig,
        fieldConfigRegistry: field_options(panel),
        replaceVariables: String,
        theme,
    });
    return shown.flatMap((frame) =>
        frame.fields
            .filter((field) => field.type !== 'time')
            .map((field) => ({
                name: grafana.getFieldDisplayName(field, frame, shown),
                config: field.config,
                cells: field.values.map((value) => cell(field, value)),
            })),
    );
}

for await (const line of createInterface({ input: process.stdin }))
    console.log(JSON.stringify(await display(JSON.parse(line))));
