import Spec.Broadcast
import Spec.Order

/-!
# Unanimous groups

A unanimous group follows the rules of `Broadcast.lean` and `Order.lean` with other numbers: those in the
second column of `src/base/committee/thresholds.ts`. They depend on n alone, and `f` plays no part.
-/
namespace Unanimous

/-- Each vote is needed from every member. That includes the member that counts, so its peers alone never suffice. -/
def rulesOf (n : Nat) : Broadcast.Rules :=
  { countsSenderEcho := true, echo := n, deliverEarly := some n, amplify := n, deliver := n, adopt := n }

/-- A round ends with the marks of all members, so one delivered mark can decide: nobody gets past it. Marks that have
only arrived in an INITIAL decide nothing, which is written here as a number that no count reaches. -/
def quorumsOf (n : Nat) : Order.Quorums := { correct := n, amplify := 1, deliver := n + 1 }

end Unanimous

/-- At least one member is correct. All others may be faulty. -/
abbrev Committee.HasCorrect (c : Committee) := ∃ p < c.n, p ∉ c.faulty
