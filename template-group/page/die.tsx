const PIPS = [[], [4], [2, 6], [2, 4, 6], [0, 2, 6, 8], [0, 2, 4, 6, 8], [0, 2, 3, 5, 6, 8]];

export function Die({ value = 0, isRolling = false }: { value?: number; isRolling?: boolean }) {
  const shown = isRolling ? 0 : value;
  return (
    <svg
      className={isRolling ? 'die rolling' : 'die'}
      viewBox="0 0 12 12"
      role="img"
      aria-label={`Die: ${shown || 'not rolled'}`}
    >
      {shown === 0 && (
        <text x="6" y="8.5" fontSize="7" fontWeight="bold" textAnchor="middle">
          ?
        </text>
      )}
      {PIPS[shown]?.map((at) => (
        <circle key={at} cx={3 + 3 * (at % 3)} cy={3 + 3 * Math.floor(at / 3)} r={shown === 1 ? 1.8 : 1.15} />
      ))}
    </svg>
  );
}
