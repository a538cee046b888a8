/**
 * How texts reach the page. A browser that translates a page replaces its text nodes, and Preact would go on updating the old ones. So
 * every text of the screens gets an element of its own, and each new text a new one.
 *
 * Names that `isolated` has marked are set apart, not translated, and shortened unless a vote is for them. So "Nobody" cannot pose as the page's own word, and no
 * name can fill the screen.
 */
import { type ComponentChild, h, options, render, type VNode } from 'preact';

/** Elements that `Text` makes, and those whose text is never translated. */
const RAW = ['span', 'bdi', 'code'];

function Text({ text }: { readonly text: string }): ComponentChild {
  // The punctuation after a name must not begin a line.
  const parts = text.split(/(\u2068.*?\u2069(?:\u00a0?[.,:;!?、。])?)/s).map((part, at) => {
    if (at % 2 === 0) return part;
    const end = part.lastIndexOf('\u2069') + 1;
    const name = h('bdi', { className: 'name', translate: false }, part.slice(0, end));
    return h('span', { className: 'whole' }, name, part.slice(end));
  });
  return h('span', { key: text }, ...parts);
}

const wrap = (child: ComponentChild): ComponentChild =>
  typeof child === 'string' && child !== '' ? h(Text, { text: child }) : child;

// The bundle has its own copy of Preact, so this changes nothing for a page that uses Preact too.
options.vnode = ({ type, props }: VNode): void => {
  if (typeof type !== 'string' || RAW.includes(type) || props.children === undefined) return;
  props.children = Array.isArray(props.children) ? props.children.map(wrap) : wrap(props.children);
};

/** Preact's `render`. Importing it from here ensures the rule above. */
export function draw(content: ComponentChild, root: Element | ShadowRoot): void {
  render(content, root);
}
