using Xunit;

namespace Hexad.Guide;

/// <summary>Follows the hints of <c>hexad up --standby</c> after the sides have changed their roles.</summary>
public sealed class LocalRolesTests : PageScene
{
    [Fact, Trait("length", "long")]
    public void Up_prints_the_present_roles_and_the_way_out_when_both_sides_accept_writes() => Run("""
        up() { hexad up --standby --detach --nodes 3 --replicas 0 > printed; cat printed; }
        hint() { sed -n "s/^$1: *//p" printed | grep .; }
        up
        echo yes | $(hint 'Switch to it')
        up
        $(hint 'Write a key') # prints OK
        until $(hint 'The standby') get hello | grep world; do sleep 0.1; done
        hexad down --dir hexad-cluster/standby
        hexad cli --cluster promote 127.0.0.1:6379 --cluster-no-fence --cluster-yes
        up
        grep -c 'Neither side follows' printed # prints 1
        $(hint 'Connect') append hello '!' # prints 6
        until $(hint 'The other side') -e set late 1; do sleep 0.1; done
        $(hint 'Its lost writes') | grep '"late"'
        echo yes | $(hint 'Make it follow')
        up
        $(hint 'The standby') get hello # prints world!
        $(hint 'The standby') dbsize # prints 1
        hexad down
        """);
}
