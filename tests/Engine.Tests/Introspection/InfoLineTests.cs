using Hexad.Core;
using Hexad.Serving;
using Xunit;

namespace Hexad.Engine.Tests.Introspection;

/// <summary>Clients split a value of INFO that has "," and "=" into pairs.</summary>
public sealed class InfoLineTests
{
    [Theory]
    [InlineData("a,b", "a,b")]
    [InlineData("kind=plain,name=indexer,eu", "kind=plain,name=indexer%2Ceu")]
    [InlineData("/data,old/x=1/hexad.conf", "/data%2Cold/x=1/hexad.conf")]
    [InlineData("a,b\r\nrole:slave", "a,b%0D%0Arole:slave")]
    public void Any_value_gives_one_line_that_can_be_split(string value, string written)
    {
        foreach (InfoText text in (InfoText[])[new InfoText(), new InfoBytes()])
        {
            text.Line("name", value);
            Assert.Equal($"name:{written}\r\n", text.ToString());
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("a=z:,b%2C,c;b=d")]
    public void Tools_read_key_groups_with_commas_and_without(string text) =>
        Assert.Equal(text, KeyGroupsField.Read(KeyGroupsField.WithoutCommas(KeyGroupsField.Read(text))).ToString());
}
