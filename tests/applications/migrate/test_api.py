import unittest

from web import call


class Notes(unittest.TestCase):
    def test_keeps_a_note(self):
        id = call("POST", "/notes", {"text": "milk"})[1]
        self.assertEqual(call("GET", f"/notes/{id}"), (200, [["milk", 0]]))
