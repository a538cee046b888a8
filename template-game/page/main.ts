import { type Board, mountTable } from 'quorumcast/screens';
import { type Move, play, VERSION, type View } from '../game.ts';
import { RELAYS } from './relays.ts';

const byId = (id: string) => document.getElementById(id) as HTMLElement;

function itemOf(text: string): HTMLElement {
  const item = document.createElement('li');
  item.textContent = text; // never `innerHTML`: a name can contain anything
  return item;
}

function draw({ view, move, isPlaying, nameOf }: Board<View, Move>): void {
  const lines = [...(view ?? [])].map(([player, score]) => `${nameOf(player)}: ${score}`);
  byId('scores').replaceChildren(...lines.map(itemOf));

  // `move` is the open question. It has `answer` only while this page's player may move.
  const answer = move?.answer;
  const awaited = move?.awaited.map(nameOf).join(', ');
  if (answer) byId('awaited').textContent = 'Your move';
  else byId('awaited').textContent = awaited ? `Waiting for ${awaited}` : '';

  byId('moves').hidden = !isPlaying;
  for (const button of byId('moves').querySelectorAll('button')) {
    button.disabled = answer === undefined;
    button.onclick = () => answer?.(button.value as Move);
  }
}

mountTable(byId('table'), { ...RELAYS, version: VERSION, play, onChange: draw });
