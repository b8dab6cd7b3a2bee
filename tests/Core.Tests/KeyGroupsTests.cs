using System;
using System.Linq;
using System.Text;
using Xunit;

namespace Hexad.Core.Tests;

public sealed class KeyGroupsTests
{
    private static readonly KeyGroups Groups = KeyGroups.Parse("known cacheops=q:,conj:,");

    [Theory]
    [InlineData("bull:mail:1", "bull:")]
    [InlineData("bull:", "bull:")]
    [InlineData("dramatiq", "dramatiq")]
    [InlineData("_message_bus_x", "__mb_")]
    [InlineData("", "q:")]
    [InlineData("bull:mail:{7}", "bull:")]
    [InlineData("bull:{}:1", "bull:")]
    [InlineData("bull:{mail}:1", "mail")]
    [InlineData("bull:{rq:a}:1", "rq:")]
    [InlineData("x:{rq:a}", "rq:")]
    [InlineData("bul", "bul")]
    [InlineData("x:{y}", "y")]
    public void A_key_has_the_slot_of_its_group_or_its_tag(string key, string like) =>
        Assert.Equal(SlotIndex.Of(Bytes(like)), Groups.SlotOf(Bytes(key)));

    [Fact]
    public void Without_groups_every_key_has_the_slot_of_the_specification() =>
        Assert.All(RandomKeys(), key => Assert.Equal(SlotIndex.Of(key), KeyGroups.None.SlotOf(key)));

    [Fact]
    public void All_keys_that_match_a_pattern_with_a_slot_have_that_slot()
    {
        KeyGroups groups = KeyGroups.Parse("g=ab,b");
        byte[][] keys = RandomKeys();
        int found = 0;
        foreach (byte[] start in keys.Take(300))
        {
            if (!groups.TrySlotOfPattern([.. start, (byte)'*'], out SlotIndex slot)) continue;
            found++;
            Assert.All(keys.Take(100), end => Assert.Equal(slot, groups.SlotOf([.. start, .. end])));
        }

        Assert.True(found > 30);
        Assert.Null(groups.GroupOfPattern("ab*"u8));
    }

    [Fact]
    public void Any_bytes_survive_as_text()
    {
        byte[] prefix = [.. Enumerable.Range(0, 123).Select(static i => (byte)i), 255];
        KeyGroups groups = KeyGroups.Parse(KeyGroups.Parse($"a={KeyGroup.Escape(prefix)}").ToString());
        Assert.Equal(prefix, groups.All[0].Prefixes[0]);
        Assert.Matches("^[-A-Za-z0-9:_./@+%=]*$", groups.ToString());
    }

    [Theory]
    [InlineData("a", "name=prefix")]
    [InlineData("a=", "name=prefix")]
    [InlineData("<b>=x", "The name")]
    [InlineData("a=x%4", "hex digits")]
    [InlineData("a=x{", "brace")]
    [InlineData("a=x%7D", "brace")]
    [InlineData("a=x:*", "no pattern")]
    [InlineData("a=x;a=y", "Two key groups")]
    [InlineData("a=x;b=xy", "overlaps")]
    [InlineData("a=x,,", "overlaps")]
    [InlineData("known mine=bull:mail:", "overlaps")]
    public void Bad_text_gets_a_reason(string text, string reason) => Assert.Contains(reason, ErrorOf(text), StringComparison.Ordinal);

    [Fact]
    public void Number_and_length_have_limits()
    {
        Assert.Null(ErrorOf(Many(KeyGroups.MaxGroups, static i => $"g{i}=p{i}:", ';')));
        Assert.Contains("64 key groups", ErrorOf(Many(KeyGroups.MaxGroups + 1, static i => $"g{i}=p{i}:", ';')), StringComparison.Ordinal);
        Assert.Null(ErrorOf("a=" + Many(KeyGroups.MaxPrefixes, static i => $"p{i}:", ',')));
        Assert.Contains("128 prefixes", ErrorOf("a=" + Many(129, static i => $"p{i}:", ',')), StringComparison.Ordinal);
        Assert.Contains("128 bytes", ErrorOf("a=" + new string('x', 129)), StringComparison.Ordinal);
        Assert.Equal(KeyGroups.TooLong, ErrorOf("a=" + Many(20, static i => $"{i}:".PadRight(128, 'x'), ',')));
    }

    [Theory]
    [InlineData("rq:queue:a", "rq:job:1", "rq=rq:")]
    [InlineData("app_queues:default", "app_queues:default:reserved", "app=app_queues:")]
    [InlineData("one", "other", "one=one,other")]
    [InlineData("", "q:1", "q=q:,")]
    [InlineData("q:1", "1700", null)]
    [InlineData("a:{x}", "a:{y}", null)]
    public void The_group_that_is_suggested_joins_both_keys(string one, string other, string? group) =>
        Assert.Equal(group, KeyGroups.None.Suggest([Bytes(one), Bytes(other)])?.ToString());

    private static string Many(int count, Func<int, string> each, char between) =>
        string.Join(between, Enumerable.Range(0, count).Select(each));

    private static string? ErrorOf(string text) => KeyGroups.TryParse(text, out _, out string? error) ? null : error;

    private static byte[] Bytes(string text) => Encoding.ASCII.GetBytes(text);

    private static byte[][] RandomKeys()
    {
        var random = new SeededRandom(1);
        return [.. Enumerable.Range(0, 2000).Select(i =>
            Enumerable.Range(0, i % 7).Select(_ => "abc{}"u8[(int)(random.Next() % 5)]).ToArray())];
    }
}
