import unittest

from web import call


class Invoices(unittest.TestCase):
    def test_runs(self):
        status, body = call("POST", "/invoices/run", {})
        self.assertEqual(status, 200, body)
