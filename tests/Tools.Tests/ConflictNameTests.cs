using System.Text;
using Hexad.Backup;
using Hexad.Core;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class ConflictNameTests
{
    [Theory]
    [InlineData("queue")]
    [InlineData("")]
    [InlineData("{user}")]
    [InlineData("a{user}:b")]
    [InlineData("a{}b")]
    [InlineData("a}b{")]
    [InlineData("a{b")]
    [InlineData("bull:q:wait")]
    [InlineData("bull:q:{job}")]
    [InlineData("bull:{q}:wait")]
    [InlineData("\u00ff\0\n")]
    public void A_copy_and_its_receipt_have_the_slot_of_their_key_and_name_it(string name)
    {
        byte[] key = Encoding.Latin1.GetBytes(name);
        foreach (KeyGroups groups in (KeyGroups[])[KeyGroups.None, KeyGroups.Known])
        {
            var conflict = Conflict.Of(3, key, "digest", groups);
            foreach (string kept in (string[])[conflict.Copy, conflict.Receipt])
            {
                Assert.Equal(groups.SlotOf(key), groups.SlotOf(Encoding.Latin1.GetBytes(kept)));
                Assert.Equal(conflict, Conflict.Parse(3, kept));
            }
        }
    }

    [Theory]
    [InlineData("hexad-conflict:")]
    [InlineData("hexad-conflict:mine:{a}")]
    [InlineData("hexad-conflict:not-a-digest:{a}")]
    [InlineData("hexad-conflict:0123456789ab:{a}b")]
    [InlineData("other-conflict:0123456789ab:{a}")]
    public void A_key_of_an_application_is_no_conflict(string name) => Assert.Null(Conflict.Parse(0, name));
}
