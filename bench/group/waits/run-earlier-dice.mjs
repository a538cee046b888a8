// As `run-dice.mjs`, for the rules of 0.9.0 to 0.11.0.
import { playDice } from 'dice-rules';

function onDisagreement(error) {
  throw error;
}

export const runDice = (group, number, page) =>
  playDice(group, number, [...group.members], { ...page, turnMs: 30_000, onDisagreement });
