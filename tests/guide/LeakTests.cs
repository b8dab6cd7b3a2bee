using Xunit;
using Xunit.Sdk;

namespace Hexad.Guide;

/// <summary>Each run of a page ends with the <see cref="LeakSearch"/>.</summary>
public sealed class LeakTests : MachinesScene
{
    private const string Password = "mkdir -p a/secrets; echo 0123456789abcdef0123456789 > a/secrets/password; hexad --version";

    [Fact, Trait("length", "long")]
    public void A_script_and_a_user_without_keys_see_no_password_token_or_value() => Run(
        "export HEXAD_DIR=$PWD/a", "hexad create --address 127.0.0.1 --node-memory 128mb", MarkSecrets, WatchWithoutKeys, $"""
        grep -ci 'eval (redacted)' watcher.log
        hexad cli slowlog get -1 | grep -c {LeakSearch.Mark}value
        """,
        Played("$ hexad token\n$ hexad connect --show-password\n"), "hexad connect", "hexad rotate password",
        "hexad rotate password --finish", "hexad operations");

    [Theory]
    [InlineData("cat a/secrets/password")]
    [InlineData("mv a/secrets/password a/node.log")]
    [InlineData("echo hexad join hexad:5176c89a:1799000000:abc")]
    [InlineData($"echo {LeakSearch.Mark}value | cat")]
    public void A_secret_in_the_output_or_in_a_log_fails_a_page(string leak)
    {
        Run(Password, """true "$(cat a/secrets/password)" | true "$(cat a/secrets/password)" | true""");
        Assert.Contains("Secrets have leaked", Assert.Throws<TrueException>(() => Run(leak)).Message);
    }
}
