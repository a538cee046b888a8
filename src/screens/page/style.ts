:root {
  --page: #f3f1ea;
  --card: #fff;
  --ink: #1d2420;
  --soft: #59635d;
  --line: #d9d6cb;
  --accent: #17694a;
  --alert: #a8261b;
  color-scheme: light dark;
  scroll-padding-bottom: 4rem;
  font:
    1rem / 1.4 system-ui,
    sans-serif;
  color: var(--ink);
  background: var(--page);
}

@media (prefers-color-scheme: dark) {
  :root {
    --page: #141816;
    --card: #1f2522;
    --ink: #eef1ee;
    --soft: #a5b0a9;
    --line: #39423d;
    --accent: #6fd3a6;
    --alert: #ff9c92;
  }
}

* {
  box-sizing: border-box;
  margin: 0;
}

main,
section:not([hidden]),
form {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 0.75rem;
  padding: 1rem;
  overflow-wrap: anywhere;
}

main {
  max-width: 28rem;
  padding-top: 0.5rem;
  margin: auto;
}

section,
form {
  border: 1px solid var(--line);
  border-radius: 0.75rem;
  background: var(--card);
}

h1 {
  font-size: 1.25rem;
  color: var(--accent);
}

h1,
.felt h2 {
  font-family: Georgia, "Times New Roman", serif;
  font-weight: 700;
}

h2:focus {
  outline: none;
}

:is(a, button, input, summary):focus-visible {
  outline: 0.2rem solid var(--ink);
  outline-offset: 0.125rem;
}

label {
  font-size: 0.95rem;
  font-weight: 600;
}

h2 {
  font-size: 1.05rem;
  font-weight: 600;
}

a {
  color: var(--accent);
  text-align: center;
}

small {
  color: var(--soft);
}

#relays,
summary {
  text-align: center;
}

summary {
  padding: 0.125rem 0;
  font-size: 0.9rem;
  color: var(--soft);
  cursor: pointer;
}

details > :is(.rules, section, form) {
  margin: 0.75rem 0;
}

main > .rules {
  padding: 0 1rem;
  color: var(--soft);
}

code {
  display: block;
  width: 20ch;
  margin: auto;
  font-size: 1.3rem;
  text-align: center;
}

[role="alert"] {
  color: var(--alert);
}

.note {
  padding: 0.5rem 0.75rem;
  border-radius: 0.5rem;
  font-size: 0.9rem;
  background: var(--page);
}

#notices {
  border-color: var(--alert);
}

p:empty {
  margin-top: -0.75rem;
}

ul {
  padding: 0;
}

ol {
  padding-inline-start: 1.5rem;
}

ol li + li {
  margin-top: 0.375rem;
}

ul li,
.row {
  display: flex;
  align-items: center;
  gap: 0.5rem;
}

ul li {
  padding: 0.125rem 0;
  min-height: 2.5rem;
}

ul li + li {
  border-top: 1px solid var(--line);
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

li[aria-current="true"] {
  font-weight: 600;
  color: var(--accent);
}

button,
input {
  min-height: 2.75rem;
  padding: 0 1rem;
  border: 1px solid var(--soft);
  border-radius: 0.5rem;
  font: inherit;
  color: inherit;
  background: var(--card);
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
  border-color: var(--accent);
  font-weight: 600;
  color: var(--card);
  background: var(--accent);
}

button[aria-disabled="true"] {
  border-color: var(--line);
  color: var(--soft);
  background: var(--page);
  cursor: default;
}

/* The main button of a screen stays in view, however long the list above it is. */
main > button.main {
  position: sticky;
  bottom: 0.5rem;
  box-shadow: 0 0 0 0.5rem var(--page);
}

button.quiet {
  min-height: 2.25rem;
  padding: 0;
  border: 0;
  font-size: 0.9rem;
  text-decoration: underline;
  color: var(--soft);
  background: none;
}

.qr {
  width: 14rem;
  max-width: 100%;
  margin: auto;
  border-radius: 0.5rem;
}

kbd {
  white-space: nowrap;
}

.turn,
.aside,
#fingerprint {
  text-align: center;
}

div.turn {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 0.625rem;
}

.turn .row button {
  flex: 1;
  min-height: 3rem;
  padding: 0;
  font-size: 1.1rem;
  font-weight: 600;
}

section.knock {
  gap: 0.5rem;
  padding: 0.75rem;
  border-color: var(--accent);
}

.exits {
  justify-content: center;
  gap: 2rem;
}

button .name {
  font-style: normal;
  font-weight: 600;
}

div.felt,
section.felt:not([hidden]) {
  --ink: #fff;
  --alert: #ffd0ca;
  --gold: #ffd977;
  --soft: #d2e8dc;
  --line: #ffffff26;
  display: grid;
  gap: 0.5rem;
  padding: 0.75rem 0.5rem;
  border: 0.3rem solid #5b3a22;
  border-radius: 1.5rem;
  text-align: center;
  color: #fff;
  background: #14563c radial-gradient(ellipse at 50% 40%, #1b714e, #0e422e);
  box-shadow: inset 0 0 1.25rem #0007;
}

section.felt.stopped:not([hidden]) {
  --soft: #e3e6e4;
  border-color: #4a4540;
  background: #4b524e;
}

.felt h2 {
  font-size: 1.35rem;
}

.felt :is(p b, .name) {
  color: var(--gold);
}

.felt [role="status"] {
  font-size: 0.9rem;
}

.felt.own-turn,
.own-turn > .felt {
  outline: 0.2rem solid #e6b422;
}

.felt,
.turn small,
.knock {
  text-wrap: balance;
}

.stage > :last-child {
  margin-bottom: 0.75rem;
}

/* Room for two lines, so that the buttons below stay in place. */
.news {
  align-content: center;
  min-height: 2.8em;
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
  gap: 0.3rem;
  font-size: 0.9rem;
}

ul.seats li {
  gap: 0.3rem;
  min-height: 1.8rem;
  padding: 0 0.3rem;
  overflow: hidden;
  border: 0;
  border-radius: 1rem;
  background: var(--page);
}

.felt .seats li {
  background: #0004;
}

#check,
#fingerprint {
  gap: 0.5rem;
}

/* Only for screen readers. */
.spoken {
  position: absolute;
  width: 1px;
  height: 1px;
  overflow: hidden;
  clip-path: inset(50%);
  white-space: nowrap;
}
