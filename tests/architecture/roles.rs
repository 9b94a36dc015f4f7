//! Only the `become_*` functions change a node's role.

use crate::report;
use crate::tokens::{tokens, without_tests};

#[test]
#[ignore = "slow"]
fn only_become_functions_assign_a_role() {
    report("roles changed outside become_*", |file| {
        role_changes(&file.text)
    });
}

#[test]
fn role_changes_are_found_outside_of_become() {
    for bad in [
        "impl N { fn handle(&mut self) { self.role = Role::Standby; } }",
        "impl N { fn become_leader(&mut self) {} fn f(&mut self) { if x { self.role = r } } }",
        "impl N { fn f(&mut self) { let old = mem::replace(&mut self.role, Role::Idle); } }",
    ] {
        assert_eq!(role_changes(bad).len(), 1, "{bad}");
    }
    for good in [
        "impl N { fn become_leader(&mut self) { log(); self.role = Role::Leading { n }; } }",
        "impl N { fn f(&self) -> bool { self.role == Role::Idle } }",
        "impl N { fn become_x(&mut self) { let old = mem::replace(&mut self.role, Role::X); } }",
        "#[cfg(test)] mod tests { fn f(&mut self) { self.role = x; } }",
    ] {
        assert_eq!(role_changes(good), [""; 0], "{good}");
    }
}

/// Finds changes to `self.role` or a `…_role` field, by assignment or through `&mut`, in functions not named `become_…`.
fn role_changes(text: &str) -> Vec<String> {
    let tokens = without_tests(tokens(text));
    let word = |at: usize| tokens.get(at).map_or("", |token| token.text.as_str());
    let mut found = Vec::new();
    let mut depth = 0usize;
    let mut functions: Vec<(String, usize)> = Vec::new();
    let mut pending: Option<String> = None;
    for (at, token) in tokens.iter().enumerate() {
        match token.text.as_str() {
            "fn" => pending = Some(word(at + 1).to_owned()),
            ";" => pending = None,
            "{" => {
                depth += 1;
                if let Some(name) = pending.take() {
                    functions.push((name, depth));
                }
            }
            "}" => {
                if functions.last().is_some_and(|(_, level)| *level == depth) {
                    functions.pop();
                }
                depth = depth.saturating_sub(1);
            }
            "self"
                if word(at + 1) == "."
                    && (word(at + 2) == "role" || word(at + 2).ends_with("_role")) =>
            {
                let assigned = word(at + 3) == "=" && word(at + 4) != "=";
                let borrowed = at >= 2 && word(at - 1) == "mut" && word(at - 2) == "&";
                let replaced =
                    borrowed && at >= 4 && ["replace", "take", "swap"].contains(&word(at - 4));
                let name = functions.last().map_or("", |(name, _)| name.as_str());
                if (assigned || replaced) && !name.starts_with("become_") {
                    found.push(format!(
                        "line {}: fn {name} sets self.{}",
                        token.line,
                        word(at + 2)
                    ));
                }
            }
            _ => {}
        }
    }
    found
}
