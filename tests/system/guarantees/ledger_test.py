"""The suite's checker must notice each kind of wrong answer."""

import unittest

from ledger import Ledger, value_of


class Store(dict):
    answers = True

    def put(self, key, value, **_):
        self[key] = value
        return {"ok": self.answers, "error": {"message": "no answer"}}

    def get(self, key, **_):
        return {"ok": True, "value": super().get(key, b"")}

    def erase(self, key, **_):
        return {"ok": bool(self.pop(key))}


class LedgerTest(unittest.TestCase):
    def setUp(self):
        self.ledger, self.store = Ledger(), Store()
        self.key = self.ledger.new_key(size=8)
        self.first, self.second, self.third = (value_of(self.key, number, 8) for number in (1, 2, 3))
        self.ledger.write(self.store, self.key)

    def accepts(self, *values):
        verdicts = []
        for self.store[self.key] in values:
            self.ledger.violations.clear()
            self.ledger.read(self.store, self.key)
            verdicts.append(not self.ledger.violations)
        return verdicts

    def test_lost_stale_damaged_and_invented_values_are_wrong(self):
        self.ledger.write(self.store, self.key)
        self.assertEqual(self.accepts(self.second, b"", self.first, self.second[:-1], self.third),
                         [True, False, False, False, False])

    def test_a_failed_write_may_appear_but_not_vanish_again(self):
        self.store.answers = False
        self.ledger.write(self.store, self.key)
        self.assertEqual(self.accepts(self.first, self.second, self.first), [True, True, False])

    def test_an_erased_key_stays_absent(self):
        self.ledger.erase(self.store, self.key)
        self.assertEqual(self.accepts(b"", self.first), [True, False])

    def test_a_restore_may_lose_only_later_writes(self):
        saved = self.ledger.mark()
        self.ledger.write(self.store, self.key)
        self.ledger.go_back_to(saved)
        self.assertEqual(self.accepts(b"", self.first), [False, True])


if __name__ == "__main__":
    unittest.main()
