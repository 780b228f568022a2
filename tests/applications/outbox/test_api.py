import unittest

from web import call


class Orders(unittest.TestCase):
    def test_is_shipped(self):
        id = call("POST", "/orders", {"item": "book"})[1]["id"]
        self.assertEqual(call("GET", f"/shipments/{id}")[0], 200)
