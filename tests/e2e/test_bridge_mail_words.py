"""Seeded mails from Python's email package, which also reads them back: every word that a mail program would
show is in the page, and whatever is attached is counted."""
import base64
import email
import email.policy
import html.entities
import html.parser
import random
import re
from email.header import Header
from email.message import Message
from email.mime.application import MIMEApplication
from email.mime.message import MIMEMessage
from email.mime.multipart import MIMEMultipart

import pytest

from conftest import run

LETTERS = {"us-ascii": "abc", "utf-8": "µβ↑Кü血", "utf-16": "µβК血", "iso-8859-1": "µüé", "iso-8859-2": "łčő",
           "iso-8859-7": "βγμ", "iso-8859-15": "œšé", "windows-1250": "łčő", "windows-1251": "Кровь",
           "windows-1252": "œµü", "windows-1256": "دمك", "koi8-r": "Кровь", "shift_jis": "血液表",
           "euc-jp": "血液型", "iso-2022-jp": "血液型", "gb2312": "血液型", "big5": "血液型", "euc-kr": "혈액형",
           "ks_c_5601-1987": "혈액형", "unicode-1-1-utf-7": "µβК血"}
MARKUP = ["{} ", "<p>{}</p>", "<div><b>{}</b></div>", "{}<br>", "<table><tr><td>{}<td></table>",
          "<ul><li>{}</ul>", "<!-- a > b --><a href='x?a>b'>{}</a>\n", "<address>{}</address>",
          "<del>{}</del> ", "<span style='text-decoration: line-through'>{}</span> ",
          "<font class=old>{}</font> ", "<input value='{}'>", "<ol><li>{}</ol>",
          "<select><option>{}</select>\n", "<!--[if mso]><p>{}</p><![endif]-->",
          "<table><tr><th>A<th>B<tr><td><td>{}</table>"]


def words(rng: random.Random, charset: str) -> list[str]:
    """Each is practically unique, so it cannot be found by chance."""
    return ["".join(rng.choices(LETTERS[charset], k=rng.randint(1, 4))) + str(rng.randrange(10**8))
            for _ in range(rng.randint(1, 12))]


def entities(rng: random.Random, word: str) -> str:
    names = html.entities.codepoint2name
    return "".join(rng.choice([chr(code), f"&#{code};", f"&{names.get(code, f'#x{code:x}')};"])
                   for code in map(ord, word))


def text_part(rng: random.Random, subtype: str, charset: str, content: list[str]) -> Message:
    text = " ".join(content)
    if subtype == "html":
        text = "<style>.old {text-decoration: line-through}</style>" + "".join(
            rng.choice(MARKUP).format(entities(rng, word)) for word in content)
    part = email.message.EmailMessage()
    encoding = "base64" if charset == "utf-16" else rng.choice(["base64", "quoted-printable", "8bit"])
    part.set_content(text.encode(charset), "text", subtype, cte=encoding, params={"charset": charset})
    if encoding == "8bit":
        part.set_payload(text.encode(charset).decode("ascii", "surrogateescape"))
    return part


def tree(rng: random.Random, depth: int = 0) -> Message:
    charset = rng.choice(list(LETTERS))
    shape = rng.choice(["plain", "html", "twins"] + ["mixed", "related", "alternative"] * 2 * (depth < 2) +
                       ["file", "mail"] * (depth > 0))
    content = words(rng, charset)
    if shape in ("plain", "html"):
        return text_part(rng, shape, charset, content)
    if shape == "file":
        return MIMEApplication(rng.randbytes(50), name="chart")
    if shape == "mail":
        return MIMEMessage(text_part(rng, "plain", charset, content))
    if shape == "twins":
        return MIMEMultipart("alternative", _subparts=[text_part(rng, subtype, charset, content)
                                                       for subtype in ("plain", "html")])
    return MIMEMultipart(shape, _subparts=[tree(rng, depth + 1) for _ in range(rng.randint(1, 3))])


def mail_build(rng: random.Random) -> tuple[bytes, list[str]]:
    """Returns the mail and the words of its subject."""
    charset = rng.choice([name for name in LETTERS if name != "utf-16"])
    subject = words(rng, charset)
    text = " ".join(subject)
    field = Header(text, charset, maxlinelen=rng.randint(40, 76)).encode()
    if rng.random() < 0.3:  # Each word has its own padding.
        field = "\n ".join(f"=?{charset}?B?{base64.b64encode(text[at:at + 7].encode(charset)).decode()}?="
                           for at in range(0, len(text), 7))
    return f"To: alice@pager.example\nSubject: {field}\n".encode() + tree(rng).as_bytes(), subject


class Screen(html.parser.HTMLParser):
    """The visible `words` of the markup above, and those among them that are `struck` out."""

    def __init__(self, markup: str) -> None:
        super().__init__()
        self.words: list[str] = []
        self.struck: list[str] = []
        self.tag = ""
        self.feed(markup)
        self.close()

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.tag = tag
        self.words += [value for name, value in attrs if name == "value" and value]

    def handle_comment(self, data: str) -> None:
        if data.startswith("[if mso]>"):
            self.words += Screen(data.removeprefix("[if mso]>").removesuffix("<![endif]")).words

    def handle_endtag(self, tag: str) -> None:
        self.tag = ""

    def handle_data(self, data: str) -> None:
        self.words += data.split() * (self.tag != "style")
        self.struck += data.split() * (self.tag in ("del", "span", "font"))


def leaves(part: Message) -> list[Message]:
    if part.get_content_maintype() != "multipart":
        return [part]
    return [leaf for child in part.get_payload() for leaf in leaves(child)]


@pytest.mark.full
@pytest.mark.parametrize("first", range(0, 120, 40))
def test_every_visible_word_is_in_the_page(first, tmp_path):
    for seed in range(first, first + 40):
        mail, expected = mail_build(random.Random(seed))
        (tmp_path / "mail.eml").write_bytes(mail)
        page = run("wardpost-bridge", "explain", tmp_path / "mail.eml", check=0).stdout
        struck, attached = [], 0
        for leaf in leaves(email.message_from_bytes(mail, policy=email.policy.default)):
            if leaf.get_content_type() == "text/html":
                screen = Screen(leaf.get_content())
                expected += screen.words
                struck += screen.struck
            elif leaf.get_content_type() == "text/plain":
                expected += leaf.get_content().split()
            else:
                attached += 1
        assert set(expected) - set(re.split(r"[\s\[\]]+", page)) == set(), (seed, page)
        assert set(re.findall(r"\[struck out: (\S+)\]", page)) == set(struck), (seed, page)
        counts = re.findall(r"\[(\d+) attachments? \w+ not shown", page)
        assert sum(map(int, counts)) == attached, (seed, page)
