import unittest
from urllib.request import urlopen


class Web(unittest.TestCase):
    def test_page(self) -> None:
        with urlopen("http://web:8000/?" + "long" * 40) as response:
            self.assertEqual(response.read(), b"remembered\n")
