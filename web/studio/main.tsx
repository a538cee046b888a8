import { render } from 'preact';
import '../common/theme.css';
import './diagram.css';
import './studio.css';
import './receipt.css';
import { Studio } from './studio.tsx';
import { serveSweeps } from './sweep-worker.ts';

if (typeof document === 'undefined') serveSweeps();
else {
  const place = document.getElementById('page');
  place?.replaceChildren();
  if (place !== null) render(<Studio />, place);
}
