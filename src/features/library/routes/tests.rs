//! Tests of what the library's routes show and allow to each role, with a mock node.

use std::fs;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::extract::Request;

use crate::api::access::Role;
use crate::api::http::limits::Limits;
use crate::api::role::Me;
use crate::base::storage::folder::tests::Scratch;
use crate::features::library::scan::Root;
use crate::features::library::service::{Config, Input, SiteLibrary};
use crate::features::site::request::SiteCall;
use crate::server::backend::Backend;
use crate::server::web::service::HttpService;
use lanradio_sys::thread;
use lanradio_sys::wait::Waiter;

/// The status and the body of the response to a phone with this role.
async fn ask(library: &SiteLibrary, role: Role, method: &str, path: &str) -> (u16, String) {
    let waiter = Waiter::new().unwrap();
    let (mut backend, requests) = Backend::new(waiter.waker());
    backend.library = library.clone();
    let node = move || {
        for envelope in requests {
            let Ok(SiteCall::GetRole(call)) = envelope.call.into_of() else {
                panic!("the route has asked for more than the role")
            };
            let wish_limit = 1;
            call.reply.send(Ok(Me {
                role,
                may_read: true,
                may_upload: true,
                wish_limit,
                wish_tag: None,
                address: [127, 0, 0, 1].into(),
                network: crate::api::access::ClientNetwork::Local,
            }));
        }
    };
    thread::spawn("node", node).unwrap();
    let limits = Limits {
        command: Duration::from_secs(60),
        ..Limits::default()
    };
    let service = HttpService::new(backend, limits).unwrap();
    let request = Request::builder().method(method).uri(path);
    let request = request.body(Body::empty()).unwrap();
    let [from, at] = ["10.0.0.9:4000", "10.0.0.1:7777"].map(|addr| addr.parse().unwrap());
    let response = service.respond(request, from, at).await;
    let status = response.status().as_u16();
    let body = to_bytes(response.into_body(), usize::MAX).await.unwrap();
    (status, String::from_utf8(body.into()).unwrap())
}

fn block_on(test: impl Future<Output = ()>) {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    builder.enable_time().build().unwrap().block_on(test);
}

#[test]
fn only_staff_see_where_the_folders_are() {
    let scratch = Scratch::new("private-folder");
    fs::create_dir_all(&scratch.0).unwrap();
    let (library, worker, _outputs) = SiteLibrary::new(Config {
        roots: vec![(Root::Folder(scratch.0.clone()), true)],
        ..Config::for_test()
    });
    worker.start().unwrap();
    block_on(async {
        library.changed(0).await;
        for (path, status_for_others) in [("/api/v1/library", 200), ("/library/manifest", 403)] {
            let (status, body) = ask(&library, Role::Staff, "GET", path).await;
            assert!(status == 200 && body.contains("private-folder"), "{body}");
            for role in [Role::Guest, Role::Viewer] {
                let (status, body) = ask(&library, role, "GET", path).await;
                assert_eq!(status, status_for_others, "{body}");
                assert!(!body.contains("private-folder"), "{body}");
                assert!(status != 200 || body.contains(r#""folder":"""#), "{body}");
            }
        }
    });
    library.send(Input::Exit(crossbeam_channel::bounded(0).0));
}

#[test]
fn guests_cannot_manage_the_uploads() {
    let library = SiteLibrary::for_test();
    block_on(async {
        for (method, path) in [
            ("GET", "/api/v1/library/uploads"),
            ("POST", "/api/v1/library/uploads/add?name=a.mp3"),
            ("POST", "/api/v1/library/uploads/remove"),
            ("POST", "/library/songs/0000000000000001/remove"),
        ] {
            let (status, body) = ask(&library, Role::Guest, method, path).await;
            assert_eq!(status, 403, "{path}: {body}");
        }
    });
}

#[test]
fn computer_that_is_not_resident_says_that_it_keeps_no_uploads() {
    let library = SiteLibrary::for_test();
    block_on(async {
        let (status, body) = ask(&library, Role::Staff, "GET", "/api/v1/library/uploads").await;
        assert!(
            status == 200 && body.contains(r#""lasting":false"#),
            "{body}"
        );
        let (status, body) =
            ask(&library, Role::Staff, "POST", "/api/v1/library/uploads/add").await;
        assert!(status == 409 && body.contains("--resident"), "{body}");
    });
}
