using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>What the comparison with a release takes for a difference.</summary>
[Trait("stage", "smoke")]
public sealed class ComparedCallTests
{
    private const string Document = """
        {"ok":true,"warnings":[],"errors":[],"findings":[{"code":"no-replica","severity":"risk","problem":"There is none."}],
         "result":[{"kind":"shard","keys":5,"used":100},{"kind":"machine","name":"a","state":"up"}]}
        """;

    [Theory]
    [InlineData("a\nb", true)]
    [InlineData("a", false)]
    [InlineData("a\nc", false)]
    [InlineData("b\na", false)]
    [InlineData("a\nb\nb", false)]
    [InlineData("a\nb\nc", false)]
    public void Data_must_be_equal_and_messages_may_change(string output, bool isEqual)
    {
        Assert.Equal(isEqual, Passes("a\nb", output, "= call"));
        Assert.Equal(isEqual, Passes("a\nb", output, "? call"));
        Assert.True(Passes("a\nb", output, "$ call"));
    }

    [Theory]
    [InlineData("'ok':true", "'ok':true,'new':[1]", true)]
    [InlineData("There is none.", "Add one.", true)]
    [InlineData("100", "200", true)]
    [InlineData("'warnings':[", "'warnings':['Mind this.'", true)]
    [InlineData("'findings':[", "'findings':[{'code':'new','severity':'note'},", true)]
    [InlineData("'findings':[", "'findings':[{'code':'new','severity':'risk'},", false)]
    [InlineData("'errors':[", "'errors':['It has failed.'", false)]
    [InlineData("'result':[", "'result':[{'kind':'shard','keys':6},", false)]
    [InlineData("'warnings':[],", "", false)]
    [InlineData("no-replica", "lone-primary", false)]
    [InlineData("100", "'100'", false)]
    [InlineData("5", "4", false)]
    [InlineData("{'ok'", "Done. {'ok'", false)]
    public void A_document_may_gain_members_warnings_and_notes_and_must_keep_the_rest(string part, string replacement, bool isAllowed)
    {
        string changed = Document.Replace(part.Replace('\'', '"'), replacement.Replace('\'', '"'));
        Assert.NotEqual(Document, changed);
        Assert.Equal(isAllowed, Passes(Document, changed, "$ call --json"));
    }

    [Theory]
    [InlineData("! call")]
    [InlineData("= call")]
    [InlineData("! call --json")]
    public void Exit_codes_always_count(string line) => Assert.Equal(
        ["- exit 1", "+ exit 2"], ComparedCall.Parse([line])[0].Difference(new Outcome(1, "{}", ""), new Outcome(2, "{}", "")));

    [Theory]
    [InlineData("new", true)]
    [InlineData("old", false)]
    [InlineData("other", false)]
    [InlineData("new\nmore", false)]
    public void An_accepted_difference_must_occur_and_excuses_no_other(string output, bool passes) =>
        Assert.Equal(passes, Passes("old", output, "= call", "  - old", "  + new", "  because it was wrong"));

    [Theory]
    [InlineData("  - old")]
    [InlineData("  because it was wrong")]
    [InlineData("call")]
    public void An_incomplete_entry_is_refused(string line) =>
        Assert.Throws<InvalidDataException>(() => ComparedCall.Parse(["= call", line]));

    private static bool Passes(string release, string candidate, params string[] script) =>
        new Comparison.Result(ComparedCall.Parse(script)[0], new Outcome(0, release, ""), new Outcome(0, candidate, "")).IsAsListed;
}
