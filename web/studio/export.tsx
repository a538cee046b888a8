import { useEffect, useState } from 'preact/hooks';
import { visible } from '../../src/base/visible.ts';
import { save } from '../common/save.ts';
import theme from '../common/theme.css?raw';
import diagram from './diagram.css?raw';
import { mermaidOf } from './engine/mermaid.ts';
import type { Scene } from './engine/scene.ts';
import { sentenceAt } from './engine/sentence.ts';
import { type Styles, scenePictureOf, type Theme } from './picture.tsx';

interface ExportProps {
  /** Draws what is shown, as a file of its own. */
  readonly svg: (shade: Theme, styles: Styles) => string;
  /** Writes what is shown as a sequence diagram. */
  readonly mermaid: () => string;
}

const SAID_MS = 4_000;

/** Takes what is shown out of the page: as a picture, or as text that many editors draw. */
export function Export({ svg, mermaid }: ExportProps) {
  const [said, setSaid] = useState('');
  useEffect(() => {
    const timer = setTimeout(() => setSaid(''), SAID_MS);
    return () => clearTimeout(timer);
  }, [said]);
  const saveSvg = (): void => {
    const shade = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
    save('quorumcast.svg', 'image/svg+xml', svg(shade, { theme, diagram }));
    setSaid('Saved.');
  };
  const copyMermaid = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(mermaid());
      setSaid('Copied.');
    } catch {
      // Browsers lend the clipboard only to pages of this machine and over HTTPS.
      save('quorumcast.mmd', 'text/plain', mermaid());
      setSaid('Saved.');
    }
  };
  return (
    <p class="export">
      <button type="button" onClick={saveSvg}>
        Save as SVG
      </button>
      <button type="button" onClick={copyMermaid}>
        Copy as Mermaid
      </button>
      <span class="quiet" role="status">
        {said}
      </span>
    </p>
  );
}

/** The same for a broadcast. */
export function SceneExport({ scene, step }: { readonly scene: Scene; readonly step: number }) {
  return (
    <Export
      svg={(shade, styles) =>
        scenePictureOf({ scene, step, label: visible(sentenceAt(scene, step)), still: false }, shade, styles)
      }
      mermaid={() => mermaidOf(scene, step)}
    />
  );
}
