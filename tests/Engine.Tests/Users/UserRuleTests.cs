using System;
using System.Linq;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Wire.Resp;
using Xunit;

namespace Hexad.Engine.Tests.Users;

/// <summary>The rules of users, and the text that they are kept as.</summary>
public sealed class UserRuleTests
{
    [Theory]
    [InlineData("", "off sanitize-payload resetchannels -@all")]
    [InlineData("on nopass ~* &* +@all", "on nopass sanitize-payload ~* &* +@all")]
    [InlineData("on nopass sanitize-payload ~* &* alldbs +@all", "on nopass sanitize-payload ~* &* +@all")]
    [InlineData("ALLKEYS AllChannels allcommands ON", "on sanitize-payload ~* &* +@all")]
    [InlineData("~a ~b ~a %R~c %w~c %RW~d", "off sanitize-payload ~a ~b ~c ~d resetchannels -@all")]
    [InlineData("&a &b* &a skip-sanitize-payload", "off skip-sanitize-payload resetchannels &a &b* -@all")]
    [InlineData("+GET +get -@Hash +@hash +select|0", "off sanitize-payload resetchannels -@all +get +@hash +select|0")]
    [InlineData("+client|list +client -config|set -config", "off sanitize-payload resetchannels -@all +client -config")]
    [InlineData("+@all -module +module|list -client|tracking",
        "off sanitize-payload resetchannels +@all -module +module|list -client|tracking")]
    [InlineData("+@all -get +get reset +ping", "off sanitize-payload resetchannels -@all +ping")]
    [InlineData("(~a +get) ( %R~b  &c ) (+@all)", "off sanitize-payload resetchannels -@all (~a resetchannels -@all +get) " +
        "(%R~b resetchannels &c -@all) (resetchannels +@all)")]
    [InlineData("(+get) clearselectors", "off sanitize-payload resetchannels -@all")]
    [InlineData(">a >a", "off sanitize-payload #ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb resetchannels -@all")]
    [InlineData(">a >b <b", "off sanitize-payload #ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb resetchannels -@all")]
    [InlineData(">a nopass resetpass", "off sanitize-payload resetchannels -@all")]
    public void Rules_have_one_text_and_it_means_the_same(string rules, string text)
    {
        Assert.Equal(text, Apply(rules));
        Assert.Equal(text, Apply(text));
    }

    [Fact]
    public void The_text_of_any_rules_allows_what_they_allow()
    {
        string[] rules =
        [
            "+@all", "-@all", "+@read", "-@read", "+@write", "-@connection", "+@connection", "+@dangerous", "-@dangerous", "+get", "-get",
            "+set", "-set", "+config", "-config", "+config|get", "-config|get",
            "+select", "-select", "+select|0", "+select|1", "+client|list",
            "-client|list", "+client", "-client", "-module", "+@slow", "-@slow",
        ];
        Arguments select = new("SELECT0"u8, [new ArgumentRange(0, 6), new ArgumentRange(6, 1)]);
        var dice = new SeededRandom(11);
        for (int round = 0; round < 3000; round++)
        {
            var rights = new UserRights(CommandTable.Set, allChannelsByDefault: false);
            string[] given = [.. Enumerable.Range(0, 1 + dice.Below(8)).Select(_ => rules[dice.Below(rules.Length)])];
            foreach (string rule in given) Assert.Null(UserRules.Apply(rights, rule));
            var again = new UserRights(CommandTable.Set, allChannelsByDefault: false);
            foreach (string rule in rights.ToString().Split(' ')) Assert.Null(UserRules.Apply(again, rule));
            foreach (CommandRow row in CommandTable.AllRows())
            {
                if (rights.Selectors[0].Allows(row, select) != again.Selectors[0].Allows(row, select))
                    Assert.Fail($"{row.FullName}: {string.Join(' ', given)} => {rights}");
            }
        }
    }

    [Theory]
    [InlineData("get", "Syntax error")]
    [InlineData("%~a", "Syntax error")]
    [InlineData("%", "Syntax error")]
    [InlineData("%R", "Syntax error")]
    [InlineData("%RR~a", "Syntax error")]
    [InlineData("%X~a", "Syntax error")]
    [InlineData("(%~a)", "Syntax error")]
    [InlineData("(%)", "Syntax error")]
    [InlineData(")", "Syntax error")]
    [InlineData("+nosuch", "Unknown command or category name in ACL")]
    [InlineData("+", "Unknown command or category name in ACL")]
    [InlineData("-@nosuch", "Unknown command or category name in ACL")]
    [InlineData("+config|nosuch", "Unknown command or category name in ACL")]
    [InlineData("-select|0", "Unknown command or category name in ACL")]
    [InlineData("+get|a|b", "Unknown command or category name in ACL")]
    [InlineData("+config|get|port", "Allowing first-arg of a subcommand is not supported")]
    [InlineData("+select|", "Syntax error")]
    [InlineData("~* ~a", "Adding a pattern after the * pattern (or the 'allkeys' flag)")]
    [InlineData("&* &a", "Adding a pattern after the * pattern (or the 'allchannels' flag)")]
    [InlineData("<a", "The password you are trying to remove from the user does not exist")]
    [InlineData("#12", "The password hash must be exactly 64 characters")]
    [InlineData("!CA978112CA1BBDCAFAC231B39A23DC4DA786EFF8147C4E72B9807785AFEE48BB", "The password hash must be exactly 64 characters")]
    public void A_wrong_rule_has_a_reason(string rules, string reason) => Assert.StartsWith(reason, Apply(rules), StringComparison.Ordinal);

    [Fact]
    public void An_open_parenthesis_is_found()
    {
        Assert.Null(UserRules.Join(["on", "(+get", "~a"], out string unclosed));
        Assert.Equal("(+get", unclosed);
    }

    [Fact]
    public void Names_and_patterns_have_no_spaces()
    {
        var rights = new UserRights(CommandTable.Set, allChannelsByDefault: false);
        Assert.Equal("Syntax error", UserRules.Apply(rights, "~a b"));
        Assert.Equal("Syntax error", UserRules.Apply(rights, "&a\0"));
        Assert.Equal("Syntax error", UserRules.Apply(rights, "+select|a b"));
    }

    [Fact]
    public void A_file_is_read_as_a_whole_and_its_faults_show_no_passwords()
    {
        var users = UserFile.Read("user a on >secret ~x\r\n\nuser b  +get \n", "users.acl", CommandTable.Set, false, Assert.Fail, out _);
        Assert.Equal(["a", "b"], users!.Keys);
        Assert.Null(UserFile.Read(
            "user a <secret +nosuch\nuser a\nnobody b\nuser c (+get\n", "users.acl", CommandTable.Set, false, Assert.Fail,
            out string errors));
        Assert.Equal("users.acl:1: The password you are trying to remove from the user does not exist. users.acl:1: Error in applying "
            + "operation '+nosuch': Unknown command or category name in ACL. WARNING: Duplicate user 'a' found on line 2. users.acl:3 "
            + "should start with user keyword followed by the username. users.acl:4: Unmatched parenthesis in selector definition. "
            + "WARNING: ACL errors detected, no change to the previously active ACL rules was performed", errors);
    }

    private static string Apply(string rules)
    {
        var rights = new UserRights(CommandTable.Set, allChannelsByDefault: false);
        string? error = UserRules.Join(rules.Split(' '), out _)!.Select(rule => UserRules.Apply(rights, rule))
            .FirstOrDefault(static fault => fault is not null);
        return error ?? rights.ToString();
    }
}
