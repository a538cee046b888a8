import { mountTable } from 'quorumcast/screens';
import type { ReactNode } from 'react';
import { createRoot } from 'react-dom/client';
import { PLAYERS_MAX, play, VERSION } from '../game.ts';
import { Rules, Stage, Welcome } from './board.tsx';
import { TextsContext, textsFor } from './language.ts';
import { withLastHand } from './last-hand.ts';
import type { Texts } from './texts/en.ts';
import { SCENE, sceneOf, Watching } from './watching.tsx';

const byId = (id: string) => document.getElementById(id) as HTMLElement;

function start(texts: Texts): void {
  function drawerOf(id: string): (content: ReactNode) => void {
    const root = createRoot(byId(id));
    return (content) => root.render(<TextsContext value={texts}>{content}</TextsContext>);
  }
  document.documentElement.lang = texts.tag;
  document.title = texts.title;
  byId('title').textContent = texts.title;
  drawerOf('welcome')(<Welcome />);
  drawerOf('rules')(<Rules />);
  const draw = drawerOf('game');

  mountTable(byId('table'), {
    version: VERSION,
    play,
    seatsMax: PLAYERS_MAX,
    language: texts.screens,
    carryLabel: texts.chipsLabel,
    relay: import.meta.env.VITE_RELAY || undefined,
    relays: import.meta.env.VITE_RELAYS?.match(/[^\s,]+/g) ?? undefined,
    onChange: (board) => draw(<Stage board={withLastHand(board)} />),
    watchers: {
      schema: SCENE,
      sceneOf: (board) => sceneOf(withLastHand(board)),
      onChange: (scene, isLive) => draw(<Watching scene={scene} isLive={isLive} />),
    },
  });
}

void textsFor(navigator.languages).then(start);
