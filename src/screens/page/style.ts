/**
 * The style sheet of the shadow root. A page may set `--table-accent`. The other names begin with _, since the board inherits them.
 * Lengths are in `em`, so that they follow the font of the table's element, and not that of the page's root.
 */
export const STYLE = `
/* The browser's own rules hide an element with these attributes. */
:host(:not([hidden], [popover])) {
  display: block;
}

:host {
  max-width: 28em;
  margin: auto;
}

/* System colours follow the page's color-scheme too. The accent and the alert can be read on light and on dark. */
.frame {
  --_page: Canvas;
  --_card: Canvas;
  --_ink: CanvasText;
  --_soft: CanvasText;
  --_line: #8886;
  --_accent: var(--table-accent, #1b855c);
  --_alert: #dc382b;
}

@supports (color: light-dark(#fff, #000)) {
  .frame {
    --_page: light-dark(#f3f1ea, #141816);
    --_card: light-dark(#fff, #1f2522);
    --_ink: light-dark(#1d2420, #eef1ee);
    --_soft: light-dark(#59635d, #a5b0a9);
    --_line: light-dark(#d9d6cb, #39423d);
    --_accent: var(--table-accent, light-dark(#17694a, #6fd3a6));
    --_alert: light-dark(#a8261b, #ff9c92);
  }
}

/* All languages of the screens run from left to right. Slots, and what contains them, keep the direction of the page. */
.frame > :not(slot, #board, details),
details > :not(slot) {
  direction: ltr;
}

* {
  box-sizing: border-box;
  margin: 0;
}

.frame,
section:not([hidden]),
form {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 0.75em;
  padding: 1em;
  overflow-wrap: anywhere;
}

/* In a grid, nothing could stick to the window beyond its own row. */
.frame {
  display: flex;
  flex-direction: column;
  padding: 0;
}

section,
form {
  border: 1px solid var(--_line);
  border-radius: 0.75em;
  color: var(--_ink);
  background: var(--_card);
}

.felt h2 {
  font-family: Georgia, "Times New Roman", serif;
  font-weight: 700;
}

:is(h2, #board):focus {
  outline: none;
}

:is(a, button, input, summary):focus-visible {
  outline: 0.2em solid var(--_ink);
  outline-offset: 0.125em;
}

label {
  font-size: 0.95em;
  font-weight: 600;
}

h2 {
  font-size: 1.05em;
  font-weight: 600;
}

a {
  color: var(--_accent);
  text-align: center;
}

small {
  color: var(--_soft);
}

#relays,
summary {
  text-align: center;
}

summary {
  padding: 0.222em 0;
  font-size: 0.9em;
  color: var(--_soft);
  cursor: pointer;
}

details > :is(section, form) {
  margin: 0.75em 0;
}

code {
  display: block;
  width: 20ch;
  margin: auto;
  font-size: 1.3em;
  text-align: center;
}

code.digits {
  font-size: 2.25em;
  font-weight: 700;
  line-height: 1.1;
  width: auto;
}

[role="alert"] {
  color: var(--_alert);
}

.note {
  padding: 0.556em 0.833em;
  border-radius: 0.556em;
  font-size: 0.9em;
  background: var(--_page);
}

#notices {
  border-color: var(--_alert);
}

/* An empty status stays in the page, or screen readers would not announce its next text. */
:is(p, small)[role="status"]:empty {
  position: absolute;
  padding: 0;
}

ul {
  padding: 0;
}

ol {
  padding-inline-start: 1.5em;
}

ol li + li {
  margin-top: 0.375em;
}

ul li,
.row {
  display: flex;
  align-items: center;
  gap: 0.5em;
}

ul li {
  padding: 0.125em 0;
  min-height: 2.5em;
}

ul li + li {
  border-top: 1px solid var(--_line);
}

li small {
  flex: 1 0 auto;
}

li b {
  flex: none;
  min-width: 3ch;
  text-align: end;
  font-variant-numeric: tabular-nums;
}

.unit {
  margin-bottom: -0.75em;
  text-align: end;
}

li b .value {
  display: block;
  max-width: 8em;
}

.value {
  max-width: 60%;
  font-weight: 600;
}

#values li {
  min-height: 2em;
}

#values li > small {
  flex: none;
}

.answers {
  display: grid;
  gap: 0.75em;
}

li[aria-current="true"] {
  font-weight: 600;
  color: var(--_accent);
}

button,
input {
  min-height: 2.75em;
  padding: 0 1em;
  border: 1px solid var(--_soft);
  border-radius: 0.5em;
  font: inherit;
  color: var(--_ink);
  background: var(--_card);
}

.row > :is(input, p) {
  flex: 1;
  min-width: 0;
}

button {
  flex: none;
  cursor: pointer;
}

button.main {
  border-color: var(--_accent);
  font-weight: 600;
  color: var(--_card);
  background: var(--_accent);
}

button[aria-disabled="true"] {
  border-color: var(--_line);
  color: var(--_soft);
  background: var(--_page);
  cursor: default;
}

/* The main button of a screen stays in view, however long the list above it is. A Yes does not, since it would cover what it is for. */
.frame > button.main {
  position: sticky;
  bottom: 0.5em;
  box-shadow: 0 0 0 0.5em var(--_page);
}

button.quiet {
  min-height: 2.5em;
  padding: 0;
  border: 0;
  font-size: 0.9em;
  text-decoration: underline;
  color: var(--_soft);
  background: none;
}

.qr {
  width: 14em;
  max-width: 100%;
  margin: auto;
  border-radius: 0.5em;
  background: #fff;
}

.dock,
.aside,
.knock,
.arrival {
  text-align: center;
}

/* These stay in view, however tall the board is. */
.dock,
#ticker {
  position: sticky;
  z-index: 1;
  bottom: 0;
}

#ticker:has([open]) {
  position: static;
}

#ticker:empty {
  margin-top: -0.75em;
}

#ticker > small,
#ticker summary {
  display: block;
  padding: 0.25em;
  border-radius: 0.5em;
  text-align: center;
  background: var(--_card);
}

#ticker summary {
  display: list-item;
  border: 1px solid var(--_accent);
  font-weight: 600;
  color: var(--_ink);
}

#ticker details:has(#superseded) > summary {
  border-color: var(--_alert);
  color: var(--_alert);
}

.dock {
  padding: 0.5em;
  border: 1px solid var(--_line);
  border-radius: 0.75em;
  background: var(--_card);
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 0.375em;
}

.dock .row button {
  flex: 1;
  min-height: 2.727em;
  padding: 0;
  font-size: 1.1em;
  font-weight: 600;
}

section.knock {
  gap: 0.5em;
  padding: 0.75em;
  border-color: var(--_accent);
}

:is(.knock, #check) button.quiet {
  min-height: 2em;
}

.whole {
  white-space: nowrap;
}

button .name {
  font-style: normal;
  font-weight: 600;
}

section.felt:not([hidden]) {
  --_ink: #fff;
  --_alert: #ffd0ca;
  --_gold: #ffd977;
  --_soft: #d2e8dc;
  --_line: #ffffff26;
  display: grid;
  gap: 0.5em;
  padding: 0.75em 0.5em;
  border: 0.3em solid #5b3a22;
  border-radius: 1.5em;
  text-align: center;
  color: #fff;
  background: #14563c radial-gradient(ellipse at 50% 40%, #fff1, #0004);
  box-shadow: inset 0 0 1.25em #0007;
}

.felt h2 {
  font-size: 1.35em;
}

.felt :is(p b, .name) {
  color: var(--_gold);
}

.felt [role="status"] {
  font-size: 0.9em;
}

.felt,
.dock small,
.knock {
  text-wrap: balance;
}

.name {
  display: inline-block;
  max-width: 7.5em;
  overflow: hidden;
  font-style: italic;
  padding-inline-end: 0.1em;
  vertical-align: bottom;
  white-space: nowrap;
  text-overflow: ellipsis;
}

/* Two seats can begin alike, so what a vote is for has the whole name. */
:is(button, .knock) .whole,
:is(button, .knock) .name {
  display: inline;
  white-space: normal;
  overflow-wrap: anywhere;
}

.avatar {
  flex: none;
  width: 1.6em;
  height: 1.6em;
  overflow: hidden;
  border-radius: 50%;
  font-size: 0.9em;
  font-weight: 700;
  line-height: 1.6;
  text-align: center;
  color: #1b1d22;
}

.avatar::before {
  content: attr(data-letter);
}

.seats {
  display: flex;
  flex-wrap: wrap;
  justify-content: center;
  gap: 0.333em;
  font-size: 0.9em;
}

ul.seats li {
  gap: 0.333em;
  min-height: 2em;
  padding: 0 0.333em;
  overflow: hidden;
  border: 0;
  border-radius: 1.111em;
  background: var(--_page);
}

.felt .seats li {
  background: #0004;
}

section.arrival:not([hidden]) {
  gap: 0.5em;
}

/* A small phone shows all that a Yes is for, and the Yes below it. */
#check {
  gap: 0.375em;
  padding: 0.625em;
  line-height: 1.25;
}

#check > p {
  font-size: 0.9em;
}

#check .note {
  padding: 0.333em 0.556em;
}

#check .seats {
  gap: 0.222em;
}

#check .seats li {
  min-height: 1.667em;
  padding-block: 0;
}

.cup {
  width: 3em;
  margin: auto;
  fill: var(--_gold);
  filter: drop-shadow(0 0 1em #ffd97788);
}

section.felt.brief:not([hidden]) {
  padding: 0.125em;
  border-width: 0.15em;
  font-weight: 600;
}

/* A note that does not fit beside its name goes below it. */
.who {
  display: flex;
  flex: 1;
  flex-wrap: wrap;
  align-items: baseline;
  gap: 0 0.5em;
  min-width: 0;
}

.who small {
  flex: 0 1 auto;
}

#standings bdi {
  overflow: hidden;
  white-space: nowrap;
  text-overflow: ellipsis;
}

.wins {
  flex: none;
  padding: 0 0.5em;
  border-radius: 1em;
  font-size: 0.85em;
  font-style: normal;
  font-weight: 600;
  color: #2b2100;
  background: #ffd977;
}
`;
