import unittest

from web import call


class Transfers(unittest.TestCase):
    def setUp(self):
        self.a, self.b = (call("POST", "/accounts", {})[1]["id"] for _ in "ab")

    def balances(self):
        return [call("GET", f"/accounts/{id}")[1]["balance"] for id in (self.a, self.b)]

    def test_moves_money(self):
        self.assertEqual(call("POST", "/transfers", {"from": self.a, "to": self.b, "amount": 30})[0], 201)
        self.assertEqual(self.balances(), [70, 130])

    def test_refuses_overdraft(self):
        self.assertEqual(call("POST", "/transfers", {"from": self.a, "to": self.b, "amount": 300})[0], 409)
        self.assertEqual(self.balances(), [100, 100])
