/** The style sheet of the run list, the file list and the nightly page. */
export const STYLE_SHEET = `
:root { color-scheme: light dark; --line: light-dark(#d4d4d8, #3f3f46); --soft: light-dark(#52525b, #a1a1aa); }
body { font: 15px/1.5 system-ui, sans-serif; margin: 1.5rem auto; max-width: 90rem; padding: 0 1rem; }
h1 { font-size: 1.3rem; }
figure { margin: 1rem 0; }
form { display: flex; flex-wrap: wrap; gap: .6rem; align-items: end; margin: 1rem 0; }
label { display: grid; font-size: .85rem; color: var(--soft); }
input, select, button { font: inherit; padding: .25rem .5rem; }
.runs { display: block; overflow-x: auto; }
.runs button { margin: .6rem 0; position: sticky; left: 0; }
table { border-collapse: collapse; width: 100%; }
th, td { text-align: left; padding: .3rem .6rem; border-bottom: 1px solid var(--line); vertical-align: top; }
th { font-size: .8rem; color: var(--soft); white-space: nowrap; }
.number { text-align: right; font-variant-numeric: tabular-nums; white-space: nowrap; }
td.name { overflow-wrap: anywhere; min-width: 12rem; }
.invalid { color: light-dark(#b91c1c, #f87171); font-weight: 600; }
.valid { color: light-dark(#15803d, #4ade80); }
.unknown, .none { color: light-dark(#a16207, #facc15); }
.trend { max-width: 100%; height: 6rem; }
.trend rect { fill: light-dark(#2563eb, #60a5fa); }
.trend .bad rect { fill: light-dark(#b91c1c, #f87171); }
.trend text { font-size: 11px; fill: currentColor; }
:focus-visible { outline: 2px solid light-dark(#1d4ed8, #93c5fd); outline-offset: 2px; }
`;
