import unittest

from web import call


class Products(unittest.TestCase):
    def test_shows_the_new_price(self):
        path = "/products/%d" % call("POST", "/products", {"price": 10})[1]["id"]
        self.assertEqual(call("GET", path), (200, {"price": 10}))
        self.assertEqual(call("PUT", path, {"price": 12})[0], 200)
        self.assertEqual(call("GET", path), (200, {"price": 12}))
