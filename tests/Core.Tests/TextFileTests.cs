using System.Text;
using Xunit;

namespace Hexad.Core.Tests;

public sealed class TextFileTests
{
    private const string Clean = "# grüße\nport 1\n";

    [Fact]
    public void Any_bytes_pass_through_a_string_unchanged()
    {
        byte[] alphabet = [0, 0x41, 0x80, 0x90, 0xB2, 0xBD, 0xBF, 0xC0, 0xC3, 0xE2, 0xED, 0xEF, 0xF0, 0xF4, 0xFF];
        var random = new SeededRandom(1);
        for (int round = 0; round < 20_000; round++)
        {
            var bytes = new byte[random.Below(9)];
            for (int i = 0; i < bytes.Length; i++) bytes[i] = alphabet[random.Below(alphabet.Length)];
            Assert.Equal(bytes, LosslessUtf8.GetBytes(LosslessUtf8.GetString(bytes)));
        }

        Assert.Equal("é💀", LosslessUtf8.GetString("é💀"u8));
    }

    [Theory]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16", false)]
    [InlineData("utf-16BE", true)]
    [InlineData("utf-16BE", false)]
    [InlineData("utf-32", true)]
    [InlineData("utf-32BE", true)]
    public void Every_encoding_of_Unicode_and_every_line_end_gives_the_same_text(string name, bool hasMark)
    {
        foreach (string end in (string[])["\n", "\r\n", "\r"])
        {
            string text = (hasMark ? "\uFEFF" : "") + Clean.ReplaceLineEndings(end);
            Assert.Equal(Clean, TextFile.Read(Encoding.GetEncoding(name).GetBytes(text)));
        }
    }

    [Fact]
    public void Joined_files_lose_their_marks_and_other_bytes_stay()
    {
        Assert.Equal("a\nb\n", TextFile.Read("\uFEFFa\r\n\uFEFFb\r\n\u001a"u8));
        Assert.Equal("grüße\n", TextFile.ReadAsLatin1(Encoding.Latin1.GetBytes("grüße\r")));
    }
}
