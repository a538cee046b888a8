// With `--import`, Node takes the arithmetic of browsers.
import { register } from 'node:module';

const PORTABLE = new URL('../../dist/keys/portable-crypto.js', import.meta.url).href;
const hook = `export const resolve = (name, ...rest) => rest[1](name === '#runtime-crypto' ? ${JSON.stringify(PORTABLE)} : name, rest[0]);`;
register(`data:text/javascript,${encodeURIComponent(hook)}`);
