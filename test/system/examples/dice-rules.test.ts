// The tests of the rules that a new dice project gets.
import '../../../template-group/game.test.ts';
