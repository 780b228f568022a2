import json
import unittest
import urllib.request

from web import call


def payments(path):
    with urllib.request.urlopen("http://payments:8000" + path, timeout=10) as reply:
        return json.load(reply)


class Checkout(unittest.TestCase):
    def test_charges_once(self):
        order = call("POST", "/checkout", {})[1]["order"]
        self.assertEqual(payments(f"/charges/{order}"), [1999])
